/* regex.c - compiles and matches regular expressions with PCRE2. */
#include "format/split/regex.h"

#include "base/log/log.h"
#include "config/opt/opt.h"
#include "format/format.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <ctype.h>
#include <pcre2.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* The most memory for backtracking in one match, in each thread. */
#define STACK_FIRST ((size_t)32 * 1024)
#define STACK_MAX ((size_t)8 * 1024 * 1024)

struct bk_regex {
	pcre2_code *code;
	/* In UTF mode, the code for subjects that are not valid UTF-8; otherwise NULL. It is
	 * interpreted, because its machine code can miss matches in PCRE2 10.42. */
	pcre2_code *lenient;
	bool is_copy;   /* Both codes belong to another struct. */
	bool is_direct; /* pcre2_jit_match() can search a valid subject. */
	bool may_anchor_text; /* The expression may contain \A, \z or \Z. */
	uint32_t find_options;
	pcre2_match_data *match;
	pcre2_match_context *context;
	pcre2_jit_stack *stack;
	PCRE2_UCHAR error[128];
};

struct bk_regex *
bk_regex_copy(const struct bk_regex *r)
{
	struct bk_regex *copy = malloc(sizeof(*copy));

	if (copy == NULL)
		return (NULL);
	*copy = (struct bk_regex){.code = r->code,
	    .lenient = r->lenient,
	    .is_copy = true,
	    .is_direct = r->is_direct,
	    .may_anchor_text = r->may_anchor_text,
	    .find_options = r->find_options,
	    .match = pcre2_match_data_create_from_pattern(r->code, NULL),
	    .context = pcre2_match_context_create(NULL),
	    .stack = pcre2_jit_stack_create(STACK_FIRST, STACK_MAX, NULL)};
	if (copy->match == NULL || copy->context == NULL) {
		bk_regex_free(copy);
		return (NULL);
	}
	pcre2_jit_stack_assign(copy->context, NULL, copy->stack);
	(void)pcre2_set_heap_limit(copy->context, STACK_MAX / 1024);
	return (copy);
}

static pcre2_code *
compile(const char *option, const char *pattern, int mode, uint32_t flags)
{
	PCRE2_UCHAR text[128];
	size_t offset;
	int error;
	pcre2_code *code = pcre2_compile((PCRE2_SPTR)pattern,
	    PCRE2_ZERO_TERMINATED, flags, &error, &offset, NULL);

	if (code == NULL && option != NULL) {
		(void)pcre2_get_error_message(error, text, sizeof(text));
		if ((mode & BK_REGEX_SECRET) != 0)
			bk_usage("option --%s: %s at offset %zu", option,
			    (char *)text, offset);
		bk_usage("option --%s: '%s': %s at offset %zu", option, pattern,
		    (char *)text, offset);
	}
	return (code);
}

struct bk_regex *
bk_regex_option(const char *option, const char *pattern, int mode)
{
	uint32_t flags = PCRE2_MULTILINE |
	    ((mode & BK_REGEX_IGNORE_CASE) != 0 ? PCRE2_CASELESS : 0) |
	    ((mode & BK_REGEX_UTF) != 0 ? PCRE2_UTF : 0) |
	    ((mode & BK_REGEX_UCP) != 0 ? PCRE2_UCP : 0);
	struct bk_regex compiled = {.code =
					compile(option, pattern, mode, flags),
	    .find_options =
		(mode & BK_REGEX_NOT_EMPTY) != 0 ? PCRE2_NOTEMPTY : 0};
	struct bk_regex *r;
	uint32_t all = 0;

	if (compiled.code == NULL)
		return (NULL);
	(void)pcre2_pattern_info(compiled.code, PCRE2_INFO_ALLOPTIONS, &all);
	if ((all & PCRE2_UTF) != 0)
		compiled.lenient = compile(option, pattern, mode,
		    flags | PCRE2_MATCH_INVALID_UTF);
	/* PCRE2 uses its interpreter if the system forbids executable memory. A leading verb,
	 * such as (*UTF), can set options that pcre2_jit_match() ignores. */
	compiled.is_direct =
	    pcre2_jit_compile(compiled.code, PCRE2_JIT_COMPLETE) == 0 &&
	    strncmp(pattern, "(*", 2) != 0;
	compiled.may_anchor_text = strstr(pattern, "\\A") != nullptr ||
	    strcasestr(pattern, "\\z") != nullptr;
	if ((r = bk_regex_copy(&compiled)) == NULL) {
		bk_log(BK_LOG_ERROR, "out of memory");
		exit(EX_OSERR);
	}
	r->is_copy = false;
	return (r);
}

bool
bk_regex_is_unicode(const char *pattern)
{
	for (const char *p = pattern; *p != '\0'; p++)
		if ((uint8_t)*p >= 0x80)
			return (bk_utf8_valid(bk_text_bytes(pattern)));
	return (false);
}

/* \p and \P are plain text after a backslash, in \Q...\E and in comments. To let PCRE2 decide,
 * they are replaced with the invalid escape \F, which compiles only where it is plain text. */
bool
bk_regex_has_property(const char *pattern)
{
	char *probe = strdup(pattern);
	struct bk_regex *regex;
	bool found = false;

	for (char *p = probe; p != NULL && *p != '\0'; p++) {
		if (p[0] == '\\' && (p[1] == 'p' || p[1] == 'P')) {
			p[1] = 'F';
			found = true;
		}
	}
	if (found && (regex = bk_regex_option(NULL, probe, 0)) != NULL) {
		bk_regex_free(regex);
		found = false;
	}
	free(probe);
	return (found);
}

void
bk_regex_free(struct bk_regex *r)
{
	if (r == NULL)
		return;
	pcre2_match_data_free(r->match);
	pcre2_match_context_free(r->context);
	pcre2_jit_stack_free(r->stack);
	if (!r->is_copy) {
		pcre2_code_free(r->code);
		pcre2_code_free(r->lenient);
	}
	free(r);
}

/* Convert a negative result of PCRE2 to a result of bk_regex_find(). */
static int
record_failure(struct bk_regex *r, int result)
{
	if (result == PCRE2_ERROR_NOMATCH)
		return (0);
	(void)pcre2_get_error_message(result, r->error, sizeof(r->error));
	return (-1);
}

static bool
is_utf(const struct bk_regex *r)
{
	return (r->lenient != NULL);
}

static bool
is_inside_character(struct bk_bytes text, size_t at)
{
	return (at < text.len && (text.data[at] & 0xc0) == 0x80);
}

/* Convert any result of PCRE2 to a result of bk_regex_find(). */
static int
get_match(struct bk_regex *r, int result, PCRE2_SPTR subject,
    struct bk_bytes *match)
{
	const size_t *span;

	if (result < 0)
		return (record_failure(r, result));
	span = pcre2_get_ovector_pointer(r->match);
	*match = (struct bk_bytes){subject + span[0], span[1] - span[0]};
	return (1);
}

int
bk_regex_find(struct bk_regex *r, struct bk_bytes text, size_t from,
    struct bk_bytes *match)
{
	PCRE2_SPTR subject = text.len > 0 ? text.data : (PCRE2_SPTR) "";
	bool is_direct = r->is_direct && !is_utf(r);
	int result = (is_direct ? pcre2_jit_match : pcre2_match)(r->code,
	    subject, text.len, from, r->find_options, r->match, r->context);

	if (result == PCRE2_ERROR_BADUTFOFFSET ||
	    (result <= PCRE2_ERROR_UTF8_ERR1 &&
		result >= PCRE2_ERROR_UTF8_ERR21))
		result = pcre2_match(r->lenient, subject, text.len, from,
		    r->find_options, r->match, r->context);
	return (get_match(r, result, subject, match));
}

/* Select the part that includes the offset `at`, or ends there. */
static void
select_part(struct bk_regex_subject *s, size_t at)
{
	bool restarts = !s->has_part || at < s->start;

	for (; restarts || s->end < at; restarts = false) {
		s->start = restarts ? 0 : s->end + 1;
		s->end = s->start +
		    bk_utf8_span(s->text.data + s->start,
			s->text.len - s->start);
	}
	s->has_part = true;
}

bool
bk_regex_subject_is_utf8(struct bk_regex_subject *s)
{
	if (!s->has_part)
		select_part(s, 0);
	return (s->end - s->start == s->text.len);
}

/* Search only the selected part, without validating it again. */
static int
find_in_part(struct bk_regex *r, const struct bk_regex_subject *s, size_t from,
    struct bk_bytes *match)
{
	PCRE2_SPTR part = s->text.data + s->start;
	uint32_t options = r->find_options | PCRE2_NO_UTF_CHECK |
	    (s->start > 0 ? PCRE2_NOTBOL : 0) |
	    (s->end < s->text.len ? PCRE2_NOTEOL : 0);
	int result = (r->is_direct ? pcre2_jit_match : pcre2_match)(r->code,
	    part, s->end - s->start, from - s->start, options, r->match,
	    r->context);

	return (get_match(r, result, part, match));
}

int
bk_regex_find_in(struct bk_regex *r, struct bk_regex_subject *s, size_t from,
    struct bk_bytes *match)
{
	/* An unchecked search must not start inside a character. */
	if (!is_utf(r) || from >= s->text.len ||
	    is_inside_character(s->text, from))
		return (bk_regex_find(r, s->text, from, match));
	select_part(s, from);
	if (bk_regex_subject_is_utf8(s))
		return (find_in_part(r, s, from, match));
	/* No match includes an invalid byte. The checked search thus has to find only the first
	 * match of each part, unless an anchor could mistake the part for the whole text. */
	if (from > s->start && !r->may_anchor_text &&
	    find_in_part(r, s, from, match) == 1)
		return (1);
	return (bk_regex_find(r, s->text, from, match));
}

int
bk_regex_required_byte(const struct bk_regex *r, const char *pattern)
{
	uint32_t type = 0, byte = 0, options = 0;
	bool may_ignore_case;

	(void)pcre2_pattern_info(r->code, PCRE2_INFO_LASTCODETYPE, &type);
	(void)pcre2_pattern_info(r->code, PCRE2_INFO_LASTCODEUNIT, &byte);
	(void)pcre2_pattern_info(r->code, PCRE2_INFO_ALLOPTIONS, &options);
	/* PCRE2 does not say whether it ignores the case of the byte. It may do so after an
	 * option such as (?i), and for a class such as [Nn], which it compiles to one letter. */
	may_ignore_case = (options & PCRE2_CASELESS) != 0 ||
	    strstr(pattern, "(?") != nullptr || strchr(pattern, '[') != nullptr;
	if (type != 1 || byte >= 0x80 ||
	    (may_ignore_case && isalpha((int)byte)))
		return (-1);
	return ((int)byte);
}

bool
bk_regex_has_group(const struct bk_regex *r, const char *name)
{
	return (pcre2_substring_number_from_name(r->code, (PCRE2_SPTR)name) !=
	    PCRE2_ERROR_NOSUBSTRING);
}

const char *
bk_regex_group_name(const struct bk_regex *r, size_t i)
{
	uint32_t count = 0, size = 0;
	PCRE2_SPTR table = NULL;

	(void)pcre2_pattern_info(r->code, PCRE2_INFO_NAMECOUNT, &count);
	(void)pcre2_pattern_info(r->code, PCRE2_INFO_NAMEENTRYSIZE, &size);
	(void)pcre2_pattern_info(r->code, PCRE2_INFO_NAMETABLE, &table);
	return (i < count ? (const char *)table + i * size + sizeof(uint16_t) :
			    NULL);
}

bool
bk_regex_group(const struct bk_regex *r, struct bk_bytes text, const char *name,
    struct bk_bytes *value)
{
	const size_t *spans = pcre2_get_ovector_pointer(r->match);
	PCRE2_SPTR first, last;
	int size = pcre2_substring_nametable_scan(r->code, (PCRE2_SPTR)name,
	    &first, &last);
	size_t len;

	for (ptrdiff_t at = size > 0 ? last - first : -1; at >= 0; at -= size) {
		/* An item of the table begins with the number of its group. */
		uint32_t group = bk_be16_get(first + at);

		if (pcre2_substring_length_bynumber(r->match, group, &len) ==
		    0) {
			*value = (struct bk_bytes){text.data +
				spans[(size_t)2 * group],
			    len};
			return (true);
		}
	}
	return (false);
}

/* Scan a text that is valid for the expression's mode. PCRE2 would otherwise validate the
 * rest of the text for each match, which takes quadratic time. */
static int
scan_valid(struct bk_regex *r, struct bk_bytes text, uint32_t options,
    bk_regex_start_fn *may_begin, bool *marks)
{
	const size_t *span = pcre2_get_ovector_pointer(r->match);
	int result, found = 0;

	for (size_t from = 0; from < text.len;) {
		result = pcre2_match(r->code, text.data, text.len, from,
		    options | PCRE2_NO_UTF_CHECK, r->match, r->context);
		if (result < 0)
			return (found == 1 ? 1 : record_failure(r, result));
		if (may_begin != NULL && !may_begin(text, span[0])) {
			from = span[0] + 1;
		} else if (marks == NULL) {
			return (1);
		} else {
			found = 1;
			for (size_t i = span[0]; i < span[1]; i++)
				marks[i] = true;
			from = span[1] > from ? span[1] : from + 1;
		}
		/* A search must not start inside a character. */
		while (is_utf(r) && is_inside_character(text, from))
			from++;
	}
	return (found);
}

int
bk_regex_scan(struct bk_regex *r, struct bk_bytes text,
    bk_regex_start_fn *may_begin, bool *marks)
{
	int result = 0, found;

	/* In UTF mode no match includes an invalid byte, so scan the parts between those. */
	for (size_t at = 0, end; at < text.len; at = end + 1) {
		end = is_utf(r) ?
		    at + bk_utf8_span(text.data + at, text.len - at) :
		    text.len;
		found =
		    scan_valid(r, (struct bk_bytes){text.data + at, end - at},
			(at > 0 ? PCRE2_NOTBOL : 0) |
			    (end < text.len ? PCRE2_NOTEOL : 0),
			may_begin, marks != NULL ? marks + at : NULL);
		if (found != 0 && result != 1)
			result = found;
	}
	return (result);
}

const char *
bk_regex_error(const struct bk_regex *r)
{
	return ((const char *)r->error);
}
