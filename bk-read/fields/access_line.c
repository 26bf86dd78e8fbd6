/*
 * access_line.c - parses this format, which may have a prefix and further fields:
 *
 *	CLIENT IDENT USER [TIME] "METHOD PATH?QUERY HTTP/1.1" STATUS BYTES "REFERER" "AGENT"
 *
 * IDENT and USER may be absent, and CLIENT may be a list of forwarded addresses.
 */
#include "bk-read/fields/access_line.h"

#include "base/text/prefix.h"
#include "bk-read/fields/address.h"
#include "bk-read/fields/priority.h"
#include "bk-read/fields/span.h"
#include "format/json_scan.h"
#include "format/time/time_syntax.h"

#include <ctype.h>
#include <sys/param.h>

#define TIME_MIN 10
#define TIME_MAX 40

const char *const access_keys[ACCESS_FIELDS] = {"client", "user", "method",
    "path", "query", "status", "bytes", "referer", "agent"};

/* Returns the word that ends at `end`. */
static inline struct bk_bytes
word_before(const uint8_t *start, const uint8_t *end)
{
	const uint8_t *p = end;

	while (p > start && !is_blank(p[-1]))
		p--;
	return (between(p, end));
}

/* Returns the word that precedes `word` and one blank. It is empty if there is none. */
static inline struct bk_bytes
previous_word(const uint8_t *start, struct bk_bytes word)
{
	return (word_before(start, word.data - (word.data > start)));
}

static inline bool
is_dash(struct bk_bytes word)
{
	return (word.len == 1 && *word.data == '-');
}

/* The brackets of [::1]:80 belong to the address. */
static bool
begins_enclosed_list(struct bk_bytes word)
{
	return (*word.data == '"' || *word.data == '(' ||
	    (*word.data == '[' && !bk_contains(word, "]:")));
}

/* Returns the first address of the list that ends with `word`, without the quotes or
 * brackets around the list. */
static struct bk_bytes
first_client(const uint8_t *start, struct bk_bytes word)
{
	const uint8_t *comma;

	for (struct bk_bytes before; word.data - start > 1 &&
	     word.data[-2] == ',' &&
	     (before = previous_word(start, word)).len > 0 &&
	     (is_address(before) || bk_contains(before, "unknown,"));)
		word = before;
	if ((comma = memchr(word.data, ',', word.len)) != NULL)
		word = between(word.data, comma);
	if (word.len > 2 && begins_enclosed_list(word)) {
		word = between(word.data + 1, word.data + word.len);
		word.len -= word.data[word.len - 1] == '"' ||
		    word.data[word.len - 1] == ')' ||
		    word.data[word.len - 1] == ']';
	}
	return (word);
}

/* Returns IDENT, which is nearly always "-". The name of a user can contain blanks. */
static struct bk_bytes
find_ident(const uint8_t *start, struct bk_bytes last_word)
{
	for (const uint8_t *p = last_word.data; p - start > 3; p--)
		if (memcmp(p - 3, " - ", 3) == 0)
			return (between(p - 2, p - 1));
	return (previous_word(start, last_word));
}

/* Quickly splits the usual head, which ends with "CLIENT - -". */
static inline bool
split_anonymous(struct bk_bytes head, struct bk_bytes *values)
{
	const uint8_t *end = head.data + head.len;

	if (head.len < 5 || memcmp(end - 4, " - -", 4) != 0 ||
	    is_blank(end[-5]))
		return (false);
	values[ACCESS_USER] = between(end - 1, end);
	values[ACCESS_CLIENT] =
	    first_client(head.data, word_before(head.data, end - 4));
	return (true);
}

/* A prefix has any number of words, so only an address shows that fields are absent. */
static void
split_head(struct bk_bytes head, struct bk_bytes *values)
{
	const uint8_t *start = head.data, *end = start + head.len;
	struct bk_bytes last = word_before(start, end);
	struct bk_bytes second = previous_word(start, last);
	struct bk_bytes third = previous_word(start, second), client,
			user = {0};
	bool ends_with_client = !is_dash(last) && is_address(last) &&
	    !(is_dash(second) && is_address(third));

	if (ends_with_client || second.len == 0) {
		client = last;
	} else if (third.len == 0 || (!is_dash(second) && is_address(second))) {
		client = second;
		if (!is_dash(last))
			user = last;
	} else {
		struct bk_bytes ident = find_ident(start, last);

		client = previous_word(start, ident);
		user = between(ident.data + ident.len + 1, end);
	}
	/* Apache writes an empty user as "". */
	if (user.len == 2 && bk_begins_with(user, "\"\""))
		user.len = 0;
	values[ACCESS_USER] = user;
	values[ACCESS_CLIENT] =
	    client.len > 0 ? first_client(start, client) : (struct bk_bytes){0};
}

/* Removes the scheme and the host of an absolute URL. */
static struct bk_bytes
path_of_url(struct bk_bytes url)
{
	const uint8_t *p = url.data, *end = p + url.len;

	while (p < end && isalpha(*p))
		p++;
	if (p == url.data || !bk_begins_with(between(p, end), "://"))
		return (url);
	p += strlen("://");
	p = memchr(p, '/', (size_t)(end - p));
	return (p != NULL ? between(p, end) : bk_text_bytes("/"));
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
	if (*p != '/')
		values[ACCESS_PATH] = path_of_url(values[ACCESS_PATH]);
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
	start = *p + 1;
	/* A server writes "-" if it has no number. HAProxy also writes -1 and +123. */
	for (at = start + (*start == '-' || *start == '+');
	     at < end && bk_time_is_digit(*at);)
		at++;
	*p = at;
	*value = between(start, *p);
	return (value->len > 0 && (*p == end || is_blank(**p)));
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

static inline bool
wants_any(unsigned wanted, enum access_field first, enum access_field last)
{
	return ((wanted & ((2U << last) - (1U << first))) != 0);
}

/* Splits a line whose time ends with the bracket at `close`. */
static bool
split_at(struct bk_bytes line, const uint8_t *close, unsigned wanted,
    struct bk_bytes *values)
{
	size_t reach = MIN((size_t)(close - line.data), TIME_MAX);
	const uint8_t *open = memrchr(close - reach, '[', reach);
	const uint8_t *p = close + 1, *end = line.data + line.len;
	struct bk_bytes request, head;

	if (open == NULL || open == line.data || open[-1] != ' ' ||
	    close - open <= TIME_MIN || !bk_time_is_digit(open[1]) ||
	    !take_quoted(&p, end, &request) ||
	    !take_number(&p, end, &values[ACCESS_STATUS]) ||
	    !take_number(&p, end, &values[ACCESS_BYTES]))
		return (false);
	for (size_t i = ACCESS_METHOD; i <= ACCESS_QUERY; i++)
		values[i].data = NULL;
	values[ACCESS_REFERER].data = values[ACCESS_AGENT].data = NULL;
	if (wants_any(wanted, ACCESS_CLIENT, ACCESS_USER)) {
		head = between(line.data, open - 1);
		if (*head.data == '<')
			(void)priority_take(&head);
		if (!split_anonymous(head, values))
			split_head(head, values);
	}
	if (wants_any(wanted, ACCESS_METHOD, ACCESS_QUERY))
		split_request(request.data, request.data + request.len, values);
	if (wants_any(wanted, ACCESS_REFERER, ACCESS_AGENT) &&
	    take_quoted(&p, end, &values[ACCESS_REFERER]))
		(void)take_quoted(&p, end, &values[ACCESS_AGENT]);
	return (true);
}

bool
access_line_split(struct bk_bytes line, unsigned wanted,
    struct bk_bytes values[ACCESS_FIELDS])
{
	const uint8_t *p = line.data, *end = p + line.len;

	for (; (p = memchr(p, ']', (size_t)(end - p))) != NULL; p++)
		if (end - p > 2 && p[2] == '"' &&
		    split_at(line, p, wanted, values))
			return (true);
	return (false);
}
