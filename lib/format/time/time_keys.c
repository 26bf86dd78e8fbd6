/* time_keys.c - scans JSON and logfmt lines for the usual keys of a time. */
#include "format/time/time_keys.h"

#include "base/text/prefix.h"
#include "format/json_scan.h"

#include <string.h>
#include <strings.h>

#define KEY(name) \
	{ \
		name, sizeof(name) - 1, false \
	}

static const struct {
	const char *name;
	size_t len;
	bool needs_object;
} keys[] = {KEY("__REALTIME_TIMESTAMP"), KEY("@timestamp"), KEY("@t"),
    KEY("time"), KEY("ts"), KEY("timestamp"), KEY("_time"), KEY("asctime"),
    KEY("timeMillis"), {"instant", sizeof("instant") - 1, true},
    KEY("time_iso8601"), KEY("time_local"), KEY("eventTime"), KEY("datetime"),
    KEY("t"), KEY("date")};

static int
find_key(const uint8_t *name, size_t len)
{
	for (size_t i = 0; i < sizeof(keys) / sizeof(*keys); i++)
		if (keys[i].len == len &&
		    strncasecmp(keys[i].name, (const char *)name, len) == 0)
			return ((int)i + 1);
	return (0);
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
	/* The text begins with the line's brace or with the previous key's colon. */
	struct bk_bytes rest = {text.data + 1, text.len - 1}, name;
	int depth = 0, key;
	uint8_t c;

	while (depth >= 0 && (c = bk_json_token(&rest, &name)) != 0) {
		depth += (c == '{') - (c == '}');
		if (c != '"' || depth != 0)
			continue;
		*at = skip_spaces(text, text.len - rest.len);
		if (*at < text.len && text.data[*at] == ':' &&
		    (key = find_key(name.data, name.len)) != 0)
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
			i = (size_t)(bk_json_string_end(text.data + i,
					 text.data + text.len) -
			    text.data);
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

/* The key "instant" is a line's time only with the object that Log4j2 writes. */
static bool
is_other_instant(int key, struct bk_bytes rest)
{
	return (keys[key - 1].needs_object &&
	    !bk_begins_with(bk_time_key_value(rest), "{"));
}

int
bk_time_key_next(struct bk_bytes *rest, bool is_json)
{
	int key;

	do {
		size_t at = 0;

		key = is_json ? next_json(*rest, &at) : next_logfmt(*rest, &at);
		if (key == 0)
			return (0);
		*rest = (struct bk_bytes){rest->data + at, rest->len - at};
	} while (is_other_instant(key, *rest));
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
