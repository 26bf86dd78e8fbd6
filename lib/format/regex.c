/* regex.c - compiles and matches regular expressions with PCRE2. */
#include "format/regex.h"

#include "base/log.h"
#include "config/opt/opt.h"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>
#include <stdlib.h>
#include <sysexits.h>

struct bk_regex {
	pcre2_code *code;
	pcre2_match_data *match;
	PCRE2_UCHAR error[128];
};

struct bk_regex *
bk_regex_option(const char *option, const char *pattern, bool ignore_case)
{
	struct bk_regex compiled, *r;
	size_t offset;
	int error;

	compiled.code =
	    pcre2_compile((PCRE2_SPTR)pattern, PCRE2_ZERO_TERMINATED,
		PCRE2_MULTILINE | (ignore_case ? PCRE2_CASELESS : 0), &error,
		&offset, NULL);
	(void)pcre2_get_error_message(error, compiled.error,
	    sizeof(compiled.error));
	if (compiled.code == NULL)
		bk_usage("option --%s: '%s': %s at offset %zu", option, pattern,
		    (char *)compiled.error, offset);
	/* PCRE2 uses its interpreter if the system forbids executable memory. */
	(void)pcre2_jit_compile(compiled.code, PCRE2_JIT_COMPLETE);
	if ((compiled.match = pcre2_match_data_create(1, NULL)) == NULL ||
	    (r = malloc(sizeof(*r))) == NULL) {
		bk_log(BK_LOG_ERROR, "out of memory");
		exit(EX_OSERR);
	}
	*r = compiled;
	return (r);
}

void
bk_regex_free(struct bk_regex *r)
{
	if (r == NULL)
		return;
	pcre2_match_data_free(r->match);
	pcre2_code_free(r->code);
	free(r);
}

int
bk_regex_find(struct bk_regex *r, struct bk_bytes text, size_t from,
    struct bk_bytes *match)
{
	PCRE2_SPTR subject = text.len > 0 ? text.data : (PCRE2_SPTR) "";
	const size_t *span = pcre2_get_ovector_pointer(r->match);
	int result =
	    pcre2_match(r->code, subject, text.len, from, 0, r->match, NULL);

	/* The interpreter backtracks on the heap, so it can handle a longer text. */
	if (result == PCRE2_ERROR_JIT_STACKLIMIT)
		result = pcre2_match(r->code, subject, text.len, from,
		    PCRE2_NO_JIT, r->match, NULL);
	if (result == PCRE2_ERROR_NOMATCH)
		return (0);
	if (result < 0) {
		(void)pcre2_get_error_message(result, r->error,
		    sizeof(r->error));
		return (-1);
	}
	*match = (struct bk_bytes){subject + span[0], span[1] - span[0]};
	return (1);
}

const char *
bk_regex_error(const struct bk_regex *r)
{
	return ((const char *)r->error);
}
