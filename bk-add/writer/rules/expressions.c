/* expressions.c - keeps the compiled rules and their counts. No diagnostic quotes a
 * rule or a line. */
#include "bk-add/writer/rules/expressions.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/rules/line_rules.h"
#include "format/split/regex.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

struct rule {
	const char *pattern;
	struct bk_regex *regex;
	/* If `regex` matches characters, a mask also uses this form for a line that is not UTF-8. */
	struct bk_regex *bytes;
	int required_byte; /* See bk_regex_required_byte(). */
	bool may_anchor_end;
	bool has_matched; /* True if the mask has matched the current entry. */
	uint64_t entries;
};

struct rule_set {
	const char *option, *fallback;
	struct rule *all;
	size_t n;
	bool has_failed, has_matched;
	uint64_t entries;
};

/* A flag for each byte of a text. Most texts have no match, so `flags` starts as NULL. */
struct marks {
	struct bk_buf *space;
	size_t len;
	bool *flags;
};

static struct rule_set omits = {.option = "omit", .fallback = "storing"};
static struct rule_set masks = {.option = "mask", .fallback = "masking all of"};

static struct rule
compile_rule(const char *name, const char *pattern, int mode)
{
	struct rule r = {.pattern = pattern,
	    .may_anchor_end = strchr(pattern, '$') != NULL ||
		strcasestr(pattern, "\\z") != NULL};

	if (bk_regex_is_unicode(pattern) || bk_regex_has_property(pattern))
		r.regex =
		    bk_regex_option(NULL, pattern, mode | BK_REGEX_UNICODE);
	if (r.regex != NULL)
		r.bytes = bk_regex_option(NULL, pattern, mode);
	else
		r.regex =
		    bk_regex_option(name, pattern, mode | BK_REGEX_SECRET);
	r.required_byte = bk_regex_required_byte(r.regex, pattern);
	return (r);
}

static void
compile(struct rule_set *s, const char *const *patterns, size_t n, int mode)
{
	s->all = xcalloc(n + 1, sizeof(*s->all));
	for (size_t i = 0; i < n; i++) {
		const char *p = patterns[i];
		char name[64];

		/* A unit cannot omit an option whose variable is empty. */
		if (*p == '\0')
			continue;
		(void)snprintf(name, sizeof(name), "%s, expression %zu",
		    s->option, s->n + 1);
		s->all[s->n++] = compile_rule(name, p, mode);
	}
}

void
expressions_compile(const char *const *omit, size_t nomit,
    const char *const *mask, size_t nmask)
{
	compile(&omits, omit, nomit, 0);
	/* An empty match would hide the later alternatives of its expression. */
	compile(&masks, mask, nmask, BK_REGEX_NOT_EMPTY);
}

bool
rules_have_omit(void)
{
	return (omits.n > 0);
}

bool
rules_have_mask(void)
{
	return (masks.n > 0);
}

/* Return the `result` of a search, and warn of the first failure. */
static int
check_search(struct rule_set *s, struct bk_regex *regex, int result)
{
	if (result == -1 && !s->has_failed) {
		s->has_failed = true;
		bk_log(BK_LOG_WARNING,
		    "option --%s: cannot match a line: %s; %s such lines",
		    s->option, bk_regex_error(regex), s->fallback);
	}
	return (result);
}

/* Remove the CR of a CRLF, if the rule may then find more. */
static bool
trim_return(const struct rule *r, struct bk_bytes *line)
{
	if (!r->may_anchor_end || line->len == 0 ||
	    line->data[line->len - 1] != '\r')
		return (false);
	line->len--;
	return (true);
}

/* Return the end of the line that includes the offset `at`. */
static size_t
line_end(struct bk_bytes text, size_t at)
{
	const uint8_t *end =
	    at < text.len ? memchr(text.data + at, '\n', text.len - at) : NULL;

	return (end != NULL ? (size_t)(end - text.data) : text.len);
}

/* This test costs a fraction of a search, whose setup dominates in short lines. */
static bool
lacks_required_byte(const struct rule *r, struct bk_bytes line)
{
	return (r->required_byte != -1 && line.len > 0 &&
	    memchr(line.data, r->required_byte, line.len) == nullptr);
}

static bool
omit_line(struct bk_bytes whole)
{
	bool is_omitted = false;

	for (struct rule *r = omits.all; r < omits.all + omits.n; r++) {
		struct bk_bytes line = whole, match;
		bool has_matched;

		if (lacks_required_byte(r, line))
			continue;
		do
			has_matched =
			    check_search(&omits, r->regex,
				bk_regex_find(r->regex, line, 0, &match)) == 1;
		while (!has_matched && trim_return(r, &line));
		r->entries += has_matched;
		is_omitted |= has_matched;
	}
	omits.entries += is_omitted;
	return (is_omitted);
}

bool
expressions_omit(struct bk_bytes text)
{
	size_t len = line_end(text, 0);

	return (len + 1 >= text.len &&
	    omit_line((struct bk_bytes){text.data, len}));
}

/* Return false only if mark_lines() would find nothing in the line. */
static bool
may_need_mask(struct bk_bytes whole)
{
	for (const struct rule *r = masks.all; r < masks.all + masks.n; r++) {
		struct bk_bytes line = whole, match;

		if (r->bytes != nullptr || trim_return(r, &line))
			return (true);
		if (!lacks_required_byte(r, line) &&
		    bk_regex_find(r->regex, line, 0, &match) != 0)
			return (true);
	}
	return (masks.n > 0 && memchr(whole.data, '\0', whole.len) != nullptr);
}

enum screening
expressions_screen(struct bk_bytes text)
{
	if (text.len == 0 || line_end(text, 0) < text.len)
		return (SCREENING_UNDECIDED);
	if (omit_line(text))
		return (SCREENING_OMITTED);
	return (may_need_mask(text) ? SCREENING_KEPT : SCREENING_UNCHANGED);
}

static void
mark(struct marks *m, size_t at, size_t len)
{
	if (len == 0)
		return;
	if (m->flags == NULL)
		m->flags =
		    memset(xbuf_reserve(m->space, m->len), false, m->len);
	memset(m->flags + at, true, len);
	masks.has_matched = true;
}

static void
mark_form(struct marks *m, struct rule *r, struct bk_regex *regex,
    struct bk_regex_subject *subject, size_t at)
{
	struct bk_bytes line = subject->text, match;
	int result;

	for (size_t from = 0, start; from < line.len &&
	     (result = bk_regex_find_in(regex, subject, from, &match)) != 0;
	     from = MAX(from + 1, start + match.len)) {
		if (check_search(&masks, regex, result) == -1)
			match = line;
		start = (size_t)(match.data - line.data);
		mark(m, at + start, match.len);
		r->has_matched |= match.len > 0;
	}
}

static void
mark_matches(struct marks *m, struct rule *r, struct bk_regex_subject *line,
    size_t at)
{
	mark_form(m, r, r->regex, line, at);
	/* A match of characters ends at an invalid byte, which may lie inside a secret. */
	if (r->bytes != NULL && !bk_regex_subject_is_utf8(line))
		mark_form(m, r, r->bytes, line, at);
}

/* Nothing is overwritten yet, so no rule hides the context of another. */
static void
mark_lines(struct marks *m, struct bk_bytes text)
{
	for (size_t at = 0, end; at < text.len; at = end + 1) {
		struct bk_regex_subject line = {};

		end = line_end(text, at);
		line.text = (struct bk_bytes){text.data + at, end - at};
		for (struct rule *r = masks.all; r < masks.all + masks.n; r++) {
			struct bk_bytes trimmed = line.text;

			mark_matches(m, r, &line, at);
			if (trim_return(r, &trimmed))
				mark_matches(m, r,
				    &(struct bk_regex_subject){.text = trimmed},
				    at);
		}
	}
}

/* Search the text without its NUL bytes, which reveals the ASCII characters of UTF-16. */
static void
mark_wide_lines(struct marks *m, struct bk_bytes text)
{
	static struct bk_buf bytes, space;
	uint8_t *narrow = xbuf_reserve(&bytes, text.len);
	struct marks found = {.space = &space};

	for (size_t i = 0; i < text.len; i++)
		if (text.data[i] != '\0')
			narrow[found.len++] = text.data[i];
	mark_lines(&found, (struct bk_bytes){narrow, found.len});
	for (size_t i = 0; found.flags != NULL && i < text.len; i++)
		if (text.data[i] != '\0' && *found.flags++)
			mark(m, i, 1);
}

void
expressions_mask(const struct rule_text *t, struct bk_bytes text,
    bool is_cut_before, bool is_cut_after)
{
	static struct bk_buf space;
	struct marks m = {.space = &space, .len = text.len};
	size_t tail = 0;

	if (masks.n == 0 || text.len == 0)
		return;
	mark_lines(&m, text);
	if (memchr(text.data, '\0', text.len) != NULL)
		mark_wide_lines(&m, text);
	if (is_cut_before)
		mark(&m, 0, MIN(line_end(text, 0), MASK_MARGIN));
	while (is_cut_after && tail < MIN(text.len, MASK_MARGIN) &&
	    text.data[text.len - tail - 1] != '\n')
		tail++;
	mark(&m, text.len - tail, tail);
	if (m.flags != NULL)
		rule_text_hide(t, m.flags);
}

void
expressions_end_entry(bool counts)
{
	if (!masks.has_matched)
		return;
	for (struct rule *r = masks.all; r < masks.all + masks.n; r++) {
		r->entries += counts && r->has_matched;
		r->has_matched = false;
	}
	masks.entries += counts;
	masks.has_matched = false;
}

struct rules_totals
rules_totals(void)
{
	return ((struct rules_totals){omits.entries, masks.entries});
}

static void
report(const struct rule_set *s, const char *verb)
{
	for (const struct rule *r = s->all; r < s->all + s->n; r++)
		(void)fprintf(stderr, "%" PRIu64 " %s %s by --%s %s\n",
		    r->entries, r->entries == 1 ? "entry" : "entries", verb,
		    s->option, r->pattern);
}

void
rules_report(void)
{
	report(&omits, "omitted");
	report(&masks, "masked");
}
