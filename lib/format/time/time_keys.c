/* time_keys.c - scans JSON and logfmt lines for the usual keys of a time. */
#include "format/time/time_keys.h"

#include <string.h>
#include <strings.h>

#define KEY(name) \
	{ \
		name, sizeof(name) - 1 \
	}

static const struct {
	const char *name;
	size_t len;
} keys[] = {KEY("__REALTIME_TIMESTAMP"), KEY("@timestamp"), KEY("@t"),
    KEY("time"), KEY("ts"), KEY("timestamp"), KEY("_time"), KEY("asctime"),
    KEY("timeMillis"), KEY("time_iso8601"), KEY("time_local"), KEY("eventTime"),
    KEY("datetime"), KEY("t"), KEY("date")};

static int
find_key(const uint8_t *name, size_t len)
{
	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (keys[i].len == len &&
		    strncasecmp(keys[i].name, (const char *)name, len) == 0)
			return ((int)i + 1);
	return (0);
}

/* Return the offset of the quote that closes the one at `at`, or else text.len. */
static size_t
string_end(struct bk_bytes text, size_t at)
{
	const uint8_t *quote;

	while ((quote = memchr(text.data + at + 1, '"', text.len - at - 1)) !=
	    NULL) {
		size_t escapes = 0;

		at = (size_t)(quote - text.data);
		while (text.data[at - escapes - 1] == '\\')
			escapes++;
		if (escapes % 2 == 0)
			return (at);
	}
	return (text.len);
}

static size_t
skip_spaces(struct bk_bytes text, size_t at)
{
	while (at < text.len && text.data[at] == ' ')
		at++;
	return (at);
}

/* The next two functions set *at to the offset of the separator after the key. */

static int
next_json(struct bk_bytes text, size_t *at)
{
	int depth = 0, key;

	/* The text begins with the line's brace or with the previous key's colon. */
	for (size_t i = 1; i < text.len && depth >= 0; i++) {
		size_t name = i + 1;

		depth += (text.data[i] == '{') - (text.data[i] == '}');
		if (text.data[i] != '"')
			continue;
		i = string_end(text, i);
		*at = skip_spaces(text, i + 1);
		if (depth == 0 && *at < text.len && text.data[*at] == ':' &&
		    (key = find_key(text.data + name, i - name)) != 0)
			return (key);
	}
	return (0);
}

static int
next_logfmt(struct bk_bytes text, size_t *at)
{
	size_t word = 0;
	int key;

	for (size_t i = 0; i < text.len; i++) {
		if (text.data[i] == '"') {
			i = string_end(text, i);
		} else if (text.data[i] == ' ' || text.data[i] == '\t') {
			word = i + 1;
		} else if (text.data[i] == '=' &&
		    (key = find_key(text.data + word, i - word)) != 0) {
			*at = i;
			return (key);
		}
	}
	return (0);
}

int
bk_time_key_next(struct bk_bytes *rest, bool is_json)
{
	size_t at = 0;
	int key = is_json ? next_json(*rest, &at) : next_logfmt(*rest, &at);

	if (key != 0)
		*rest = (struct bk_bytes){rest->data + at, rest->len - at};
	return (key);
}

const char *
bk_time_key_name(int key)
{
	return (keys[key - 1].name);
}

struct bk_bytes
bk_time_key_value(struct bk_bytes rest)
{
	static const char mongodb[] = "{\"$date\":";
	size_t at = skip_spaces(rest, 1), n = sizeof(mongodb) - 1;

	if (rest.len - at > n && memcmp(rest.data + at, mongodb, n) == 0)
		at += n;
	at += at < rest.len && rest.data[at] == '"';
	return ((struct bk_bytes){rest.data + at, rest.len - at});
}
