/*
 * access_line.c - parses this format, which may have a prefix and further fields:
 *
 *	CLIENT IDENT USER [TIME] "METHOD PATH?QUERY HTTP/1.1" STATUS BYTES "REFERER" "AGENT"
 */
#include "bk-read/fields/access_line.h"

#include "format/json_scan.h"
#include "format/time/time_syntax.h"

#include <sys/param.h>

#define TIME_MAX 40

const char *const access_keys[ACCESS_FIELDS] = {"client", "user", "method",
    "path", "query", "status", "bytes", "referer", "agent"};

static inline struct bk_bytes
between(const uint8_t *start, const uint8_t *end)
{
	return ((struct bk_bytes){start, (size_t)(end - start)});
}

/* Returns the word that ends at `end`. */
static inline struct bk_bytes
word_before(const uint8_t *start, const uint8_t *end)
{
	const uint8_t *p = end;

	while (p > start && p[-1] != ' ' && p[-1] != '\t')
		p--;
	return (between(p, end));
}

/* Splits the text before the blank that precedes the time. */
static bool
split_head(struct bk_bytes head, struct bk_bytes *values)
{
	const uint8_t *start = head.data, *end = start + head.len;
	struct bk_bytes user = word_before(start, end), ident;

	if (user.len == 0 || user.data == start)
		return (false);
	/* The name of a user can contain blanks, and IDENT is nearly always "-". */
	ident = word_before(start, user.data - 1);
	for (const uint8_t *p = user.data; p - start > 3; p--) {
		if (memcmp(p - 3, " - ", 3) == 0) {
			ident = between(p - 2, p - 1);
			break;
		}
	}
	if (ident.len == 0 || ident.data == start)
		return (false);
	values[ACCESS_USER] = between(ident.data + ident.len + 1, end);
	values[ACCESS_CLIENT] = word_before(start, ident.data - 1);
	return (values[ACCESS_CLIENT].len > 0);
}

/* A malformed request has no method, path or query. */
static void
split_request(const uint8_t *start, const uint8_t *end, struct bk_bytes *values)
{
	struct bk_bytes last = word_before(start, end);
	const uint8_t *p = start, *mark;

	while (p < end && ((*p >= 'A' && *p <= 'Z') || *p == '-'))
		p++;
	if (p == start || end - p < 2 || *p++ != ' ')
		return;
	/* HTTP/0.9 names no protocol. */
	if (last.data > p + 1 && last.len > 5 &&
	    memcmp(last.data, "HTTP/", 5) == 0)
		end = last.data - 1;
	else if (last.data != p)
		return;
	mark = memchr(p, '?', (size_t)(end - p));
	values[ACCESS_METHOD] = between(start, p - 1);
	values[ACCESS_PATH] = between(p, mark != NULL ? mark : end);
	if (mark != NULL)
		values[ACCESS_QUERY] = between(mark + 1, end);
}

/* The next two functions take a field after the blank at *p, and advance *p past it. */

static inline bool
take_number(const uint8_t **p, const uint8_t *end, struct bk_bytes *value)
{
	const uint8_t *start, *at;

	if (end - *p < 2 || **p != ' ')
		return (false);
	for (at = start = *p + 1; at < end && bk_time_is_digit(*at);)
		at++;
	*p = at + (at == start && *at == '-');
	*value = between(start, *p);
	return (value->len > 0 && (*p == end || **p == ' ' || **p == '\t'));
}

static inline bool
take_quoted(const uint8_t **p, const uint8_t *end, struct bk_bytes *value)
{
	const uint8_t *quote;

	if (end - *p < 3 || memcmp(*p, " \"", 2) != 0 ||
	    (quote = bk_json_string_end(*p + 1, end)) == end)
		return (false);
	*value = between(*p + 2, quote);
	*p = quote + 1;
	return (true);
}

/* A server writes "-" if it has sent no response. */
static inline bool
is_status(struct bk_bytes number)
{
	return (number.len == 3 || *number.data == '-');
}

/* Splits a line whose time ends with the bracket at `close`. */
static bool
split_at(struct bk_bytes line, const uint8_t *close, struct bk_bytes *values)
{
	size_t reach = MIN((size_t)(close - line.data), TIME_MAX);
	const uint8_t *open = memrchr(close - reach, '[', reach);
	const uint8_t *p = close + 1, *end = line.data + line.len;
	struct bk_bytes request;

	if (open == NULL || open == line.data || open[-1] != ' ' ||
	    !bk_time_is_digit(open[1]) || !take_quoted(&p, end, &request) ||
	    !take_number(&p, end, &values[ACCESS_STATUS]) ||
	    !is_status(values[ACCESS_STATUS]) ||
	    !take_number(&p, end, &values[ACCESS_BYTES]) ||
	    !split_head(between(line.data, open - 1), values))
		return (false);
	for (size_t i = ACCESS_METHOD; i <= ACCESS_QUERY; i++)
		values[i].data = NULL;
	values[ACCESS_REFERER].data = values[ACCESS_AGENT].data = NULL;
	split_request(request.data, request.data + request.len, values);
	if (take_quoted(&p, end, &values[ACCESS_REFERER]))
		(void)take_quoted(&p, end, &values[ACCESS_AGENT]);
	return (true);
}

bool
access_line_split(struct bk_bytes line, struct bk_bytes values[ACCESS_FIELDS])
{
	const uint8_t *p = line.data, *end = p + line.len;

	for (; (p = memchr(p, ']', (size_t)(end - p))) != NULL; p++)
		if (end - p > 2 && p[2] == '"' && split_at(line, p, values))
			return (true);
	return (false);
}
