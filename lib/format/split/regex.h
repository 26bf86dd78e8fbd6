/* regex.h - the regular expressions of options, which PCRE2 matches. */
#ifndef BK_REGEX_H
#define BK_REGEX_H

#include "base/buf.h"

/* A compiled expression. Only one thread at a time may use it. */
struct bk_regex;

enum {
	BK_REGEX_IGNORE_CASE = 1,
	BK_REGEX_UTF = 2, /* Match UTF-8 characters instead of bytes. */
	BK_REGEX_UCP = 4, /* Use Unicode's classes for \w and \b. */
	BK_REGEX_UNICODE = BK_REGEX_UTF | BK_REGEX_UCP,
	BK_REGEX_SECRET = 8, /* A usage error does not quote the expression. */
	BK_REGEX_NOT_EMPTY = 16, /* bk_regex_find() accepts no empty match. */
};

/* Compile the value of the long option `option`, or exit with a usage error.
 * If `option` is NULL, return NULL for an invalid pattern. "^" and "$" match at each line. */
struct bk_regex *bk_regex_option(const char *option, const char *pattern,
    int mode);
/* A pattern should match characters instead of bytes if it is UTF-8 other than ASCII, or has a
 * property such as \p{Han}. The second result is meaningless for an invalid pattern. */
bool bk_regex_is_unicode(const char *pattern);
bool bk_regex_has_property(const char *pattern);
/* Return a copy for another thread, or NULL if out of memory. `r` must outlive it. */
struct bk_regex *bk_regex_copy(const struct bk_regex *r);
void bk_regex_free(struct bk_regex *r);

/* Search `text` from the offset `from`. Returns 1 with the first match in *match,
 * 0 if there is none, or -1 if the search failed, for example at a limit of PCRE2. */
int bk_regex_find(struct bk_regex *r, struct bk_bytes text, size_t from,
    struct bk_bytes *match);

/* A text for repeated searches. Set `text`, and leave the private members zero. */
struct bk_regex_subject {
	struct bk_bytes text;
	/* The valid UTF-8 around the last search's offset, up to the nearest invalid bytes. */
	size_t start, end;
	bool has_part;
};

/* Like bk_regex_find(), which in UTF mode validates the rest of the text in each call. This
 * function takes linear time to find all matches in turn. Expressions can share a subject.
 * The time can be quadratic if the text is invalid and the expression has \A, \z or \Z.
 * Do not call bk_regex_group() afterwards. */
int bk_regex_find_in(struct bk_regex *r, struct bk_regex_subject *subject,
    size_t from, struct bk_bytes *match);
/* Return whether the whole text is valid UTF-8. */
bool bk_regex_subject_is_utf8(struct bk_regex_subject *subject);
/* Return a byte without which no text matches the `pattern` of `r`, or -1 if none is known. */
int bk_regex_required_byte(const struct bk_regex *r, const char *pattern);
bool bk_regex_has_group(const struct bk_regex *r, const char *name);
/* Return the name of each named group in turn, for `i` from 0, and then NULL. */
const char *bk_regex_group_name(const struct bk_regex *r, size_t i);
/* After bk_regex_find() has matched `text`, return whether the named group took part, and
 * set *value to its text. Of several groups with that name, the last one counts. */
bool bk_regex_group(const struct bk_regex *r, struct bk_bytes text,
    const char *name, struct bk_bytes *value);
/* Return whether a match may begin at the offset `at`. */
typedef bool bk_regex_start_fn(struct bk_bytes text, size_t at);
/* Search for the matches that may_begin() accepts, and set marks[i] for each byte i in them.
 * Both may_begin and `marks` may be NULL. The result is that of bk_regex_find(). */
int bk_regex_scan(struct bk_regex *r, struct bk_bytes text,
    bk_regex_start_fn *may_begin, bool *marks);
/* Return the reason for the last failure of a search. */
const char *bk_regex_error(const struct bk_regex *r);

#endif
