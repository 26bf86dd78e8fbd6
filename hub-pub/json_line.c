/*
 * json_line.c - takes the topic, headers, payload and due time from a JSON object.
 * A key with the suffix "_b64" takes precedence. All other keys are ignored.
 *
 * The JSON scanner reads the line, but it accepts more than JSON. An unusual line is
 * therefore parsed by Jansson first, which refuses it or writes it in a normal form.
 */
#include "hub-pub/json_line.h"

#include "base/text/prefix.h"
#include "base/text/text.h"
#include "base/xalloc.h"
#include "format/format.h"
#include "format/headers.h"
#include "format/json_scan.h"

#include <ctype.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#define NUL_ESCAPE "\\u0000"
#define DECODE_FLAGS \
	(JSON_ALLOW_NUL | JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL)

/* A usual line stays within these limits. */
static constexpr int USUAL_DEPTH = 4;
static constexpr size_t USUAL_KEYS = 32;     /* in an inner object */
static constexpr size_t USUAL_KEY_LEN = 128; /* of a key with escapes */
static constexpr size_t USUAL_DIGITS = 100;

/* The known members of a line, as JSON texts. A missing one is empty. */
struct members {
	struct bk_bytes topic, topic_b64, payload, payload_b64;
	struct bk_bytes headers, headers_b64, due_ts;
};

/* Return the first byte of a JSON value, or that of null if the value is missing. */
static uint8_t
type_of(struct bk_bytes value)
{
	return (value.len > 0 ? value.data[0] : 'n');
}

/* Replace `out` with the decoded text of a string. */
static void
unescape(struct bk_bytes text, struct bk_buf *out)
{
	uint8_t *to;

	bk_buf_consume(out, bk_buf_len(out));
	to = xbuf_reserve(out, text.len + 1);
	bk_buf_commit(out, bk_json_unescape(text, to));
}

/* Replace `out` with a decoded string. Return false if `string` is not base64. */
static bool
decode_base64(struct json_line *j, struct bk_bytes string, struct bk_buf *out)
{
	size_t len = string.len;
	uint8_t *to;

	bk_buf_consume(out, bk_buf_len(out));
	if (type_of(string) != '"')
		return (false);
	unescape(bk_json_unquote(string), &j->base64);
	to = xbuf_reserve(out, len);
	if (sodium_base642bin(to, len, (const char *)bk_buf_head(&j->base64),
		bk_buf_len(&j->base64), NULL, &len, NULL,
		sodium_base64_VARIANT_ORIGINAL) != 0)
		return (false);
	bk_buf_commit(out, len);
	return (true);
}

static const char *
wrong_type(struct json_line *j, const char *key, const char *expected)
{
	(void)snprintf(j->why, sizeof(j->why), "\"%s\" is not %s", key,
	    expected);
	return (j->why);
}

/* Replace `out` with `encoded`, the value of `key_b64`, or else with `text`, that of
 * `key`. */
static const char *
get_bytes(struct json_line *j, const char *key, struct bk_bytes text,
    const char *key_b64, struct bk_bytes encoded, struct bk_buf *out)
{
	bk_buf_consume(out, bk_buf_len(out));
	if (encoded.len > 0)
		return (decode_base64(j, encoded, out) ?
			NULL :
			wrong_type(j, key_b64, "a string in base64"));
	if (text.len == 0)
		return (NULL);
	if (type_of(text) != '"')
		return (wrong_type(j, key, "a string"));
	unescape(bk_json_unquote(text), out);
	return (NULL);
}

static bool
decode_pair(struct json_line *j, struct bk_bytes pair)
{
	struct bk_json_scan scan = bk_json_scan(pair);
	struct bk_json_member m;

	return (type_of(pair) == '[' && bk_json_next(&scan, &m) &&
	    decode_base64(j, m.value, &j->name) && bk_json_next(&scan, &m) &&
	    decode_base64(j, m.value, &j->value) && !bk_json_next(&scan, &m));
}

static const char *
get_exact_headers(struct json_line *j, struct bk_bytes pairs)
{
	struct bk_json_scan scan = bk_json_scan(pairs);
	bool valid = type_of(pairs) == '[';

	for (struct bk_json_member m; valid && bk_json_next(&scan, &m);)
		if ((valid = decode_pair(j, m.value)))
			xcheck(bk_hub_map_put(&j->map, bk_buf_content(&j->name),
			    bk_buf_content(&j->value)));
	return (valid ?
		NULL :
		wrong_type(j, "headers_b64", "an array of pairs in base64"));
}

/* hub-sub encodes only the values that are not UTF-8. Any other header whose name ends
 * in "_b64" therefore has that name. */
static void
put_header(struct json_line *j, const struct bk_json_member *m)
{
	struct bk_bytes name;

	unescape(m->key, &j->name);
	name = bk_buf_content(&j->name);
	if (bk_header_has_b64_suffix(name) &&
	    decode_base64(j, m->value, &j->value) &&
	    !bk_utf8_valid(bk_buf_content(&j->value)))
		name.len -= strlen("_b64");
	else
		unescape(bk_json_unquote(m->value), &j->value);
	xcheck(bk_hub_map_put(&j->map, name, bk_buf_content(&j->value)));
}

static const char *
get_headers(struct json_line *j, const struct members *line)
{
	struct bk_json_scan scan = bk_json_scan(line->headers);

	bk_buf_consume(&j->map, bk_buf_len(&j->map));
	if (line->headers_b64.len > 0)
		return (get_exact_headers(j, line->headers_b64));
	if (type_of(line->headers) == 'n')
		return (NULL);
	if (type_of(line->headers) != '{')
		return (wrong_type(j, "headers", "an object of strings"));
	for (struct bk_json_member m; bk_json_next(&scan, &m);) {
		if (type_of(m.value) != '"')
			return (
			    wrong_type(j, "headers", "an object of strings"));
		put_header(j, &m);
	}
	return (NULL);
}

/* A fraction of a millisecond is rounded up, so that no message is early. */
static const char *
get_due(struct json_line *j, struct bk_bytes due)
{
	bool is_number = type_of(due) == '-' || isdigit(type_of(due));
	double ms;

	j->due = (struct bk_hub_due){BK_DUE_NOW, 0};
	if (j->ignores_due || type_of(due) == 'n')
		return (NULL);
	/* The rest of the object ends the number. */
	ms = is_number ? strtod((const char *)due.data, nullptr) : -1;
	if (ms < 0 || ms > (double)BK_HUB_DUE_MAX)
		return (wrong_type(j, "due_ts",
		    "a number of milliseconds since 1970"));
	j->due = (struct bk_hub_due){BK_DUE_AT, (int64_t)ms};
	j->due.ms += (double)j->due.ms < ms;
	return (NULL);
}

static const char *
get_parts(struct json_line *j, const struct members *line)
{
	const char *why;

	j->has_topic = line->topic.len > 0 || line->topic_b64.len > 0;
	if ((why = get_bytes(j, "topic", line->topic, "topic_b64",
		 line->topic_b64, &j->topic)) != NULL ||
	    (why = get_bytes(j, "payload", line->payload, "payload_b64",
		 line->payload_b64, &j->body)) != NULL ||
	    (why = get_due(j, line->due_ts)) != NULL)
		return (why);
	return (line->payload.len > 0 || line->payload_b64.len > 0 ?
		get_headers(j, line) :
		"the key \"payload\" or \"payload_b64\" is missing");
}

/* The functions below recognize a usual line. It is valid JSON, its keys have no NUL byte,
 * and those of an inner object are distinct. */

static bool
has_usual_bytes(struct bk_bytes text)
{
	uint8_t lowest = UINT8_MAX, all = 0;

	for (size_t i = 0; i < text.len; i++) {
		lowest = MIN(lowest, text.data[i]);
		all |= text.data[i];
	}
	return (lowest >= ' ' && (isascii(all) || bk_utf8_valid(text)) &&
	    bk_json_has_valid_escapes(text));
}

/* Decode a key's escapes into `space`. Return false if the key is unusual. */
static bool
decode_key(struct bk_json_member *m, uint8_t space[static USUAL_KEY_LEN])
{
	if (!m->key_has_escapes)
		return (true);
	if (m->key.len > USUAL_KEY_LEN)
		return (false);
	m->key = (struct bk_bytes){space, bk_json_unescape(m->key, space)};
	return (memchr(space, '\0', m->key.len) == nullptr);
}

/* Return whether an exponent of at most two digits begins at the offset `at`. */
static bool
is_small_exponent(struct bk_bytes number, size_t at)
{
	size_t rest = number.len - at - 1;

	return (tolower(number.data[at]) == 'e' &&
	    (rest <= 2 || (rest == 3 && !isdigit(number.data[at + 1]))));
}

/* NaN and Infinity are not JSON, and a long number or a large exponent may overflow. */
static bool
is_usual_scalar(struct bk_bytes value)
{
	uint8_t type = type_of(value);

	if (type == '"' || islower(type))
		return (true);
	for (size_t i = 0; i < value.len; i++)
		if (value.data[i] > '9' && !is_small_exponent(value, i))
			return (false);
	return (value.len <= USUAL_DIGITS);
}

static bool
is_usual_value(struct bk_bytes value, int depth)
{
	uint8_t space[USUAL_KEYS][USUAL_KEY_LEN];
	struct bk_bytes keys[USUAL_KEYS];
	struct bk_json_scan scan;
	size_t n = 0;

	if (type_of(value) != '{' && type_of(value) != '[')
		return (is_usual_scalar(value));
	if (depth == USUAL_DEPTH)
		return (false);
	scan = bk_json_scan(value);
	for (struct bk_json_member m; bk_json_next(&scan, &m);) {
		if (n == USUAL_KEYS || !decode_key(&m, space[n]) ||
		    !is_usual_value(m.value, depth + 1))
			return (false);
		for (size_t i = 0; i < n; i++)
			if (bk_bytes_equal(keys[i], m.key))
				return (false);
		if (type_of(value) == '{')
			keys[n++] = m.key;
	}
	return (true);
}

static void
note_member(struct members *line, const struct bk_json_member *m)
{
	if (bk_bytes_equal(m->key, bk_text_bytes("payload")))
		line->payload = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("payload_b64")))
		line->payload_b64 = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("topic")))
		line->topic = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("topic_b64")))
		line->topic_b64 = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("headers")))
		line->headers = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("headers_b64")))
		line->headers_b64 = m->value;
	else if (bk_bytes_equal(m->key, bk_text_bytes("due_ts")))
		line->due_ts = m->value;
}

/* Find the members of an object, and return whether it has the usual form. */
static bool
find_members(struct bk_bytes text, struct members *line)
{
	struct bk_json_scan scan = bk_json_scan(text);
	bool is_usual = scan.closer == '}';
	uint8_t space[USUAL_KEY_LEN];

	*line = (struct members){};
	for (struct bk_json_member m; bk_json_next(&scan, &m);) {
		is_usual = is_usual && decode_key(&m, space) &&
		    is_usual_value(m.value, 1);
		note_member(line, &m);
	}
	return (is_usual && scan.is_valid);
}

/* The functions below handle an unusual line. */

static int
append_normal(const char *text, size_t len, void *normal)
{
	xbuf_put(normal, text, len);
	return (0);
}

static const char *
get_parts_of_tree(struct json_line *j, const json_t *object)
{
	const char *why;
	struct bk_buf normal = {};
	struct members line;

	if (!json_is_object(object))
		return ("the line is not a JSON object");
	xcheck(
	    json_dump_callback(object, append_normal, &normal, JSON_COMPACT));
	(void)find_members(bk_buf_content(&normal), &line);
	why = get_parts(j, &line);

	bk_buf_fini(&normal);
	return (why);
}

/* In the keys of a JSON text, replace each escaped NUL byte with U+0001. */
static void
mask_nul_in_keys(char *text, size_t len)
{
	struct bk_bytes rest = {(const uint8_t *)text, len}, string = {};

	for (uint8_t token, previous = 0;
	     (token = bk_json_token(&rest, &string)) != 0; previous = token) {
		if (token != ':' || previous != '"')
			continue;
		for (char *at = text + ((const char *)string.data - text),
			  *end = at + string.len;
		     at < end; at += *at == '\\' ? 2 : 1)
			if (strncmp(at, NUL_ESCAPE, strlen(NUL_ESCAPE)) == 0)
				at[strlen(NUL_ESCAPE) - 1] = '1';
	}
}

static const char *
invalid_json(struct json_line *j, const json_error_t *error)
{
	(void)snprintf(j->why, sizeof(j->why), "invalid JSON: %s", error->text);
	return (j->why);
}

/* Jansson refuses a NUL byte in a key. If a header name has one, hub-sub also prints
 * "headers_b64", so the exact keys are not needed. */
static const char *
parse_with_nul_in_key(struct json_line *j, const char *text, size_t len)
{
	char *masked = xcalloc(1, len + 1);
	json_error_t error;
	const char *why;
	json_t *object;

	memcpy(masked, text, len);
	mask_nul_in_keys(masked, len);
	if ((object = json_loadb(masked, len, DECODE_FLAGS, &error)) == NULL)
		why = invalid_json(j, &error);
	else if (json_object_get(object, "headers_b64") == NULL)
		why = "a NUL byte in a key requires \"headers_b64\"";
	else
		why = get_parts_of_tree(j, object);
	json_decref(object);
	free(masked);
	return (why);
}

static const char *
parse_unusual(struct json_line *j, const char *text, size_t len)
{
	json_error_t error;
	json_t *object = json_loadb(text, len, DECODE_FLAGS, &error);
	const char *why;

	if (object != NULL)
		why = get_parts_of_tree(j, object);
	else if (json_error_code(&error) == json_error_null_byte_in_key)
		why = parse_with_nul_in_key(j, text, len);
	else
		why = invalid_json(j, &error);
	json_decref(object);
	return (why);
}

const char *
json_line_parse(struct json_line *j, struct bk_bytes line)
{
	size_t mark = strlen(BK_BOM);
	struct members members;
	struct bk_bytes trimmed;

	if (bk_begins_with(line, BK_BOM))
		line = (struct bk_bytes){line.data + mark, line.len - mark};
	if (line.len == 0)
		return (parse_unusual(j, "", 0));
	trimmed = line;
	trimmed.len -= line.data[line.len - 1] == '\r';
	if (has_usual_bytes(trimmed) && find_members(trimmed, &members))
		return (get_parts(j, &members));
	return (parse_unusual(j, (const char *)line.data, line.len));
}

void
json_line_fini(struct json_line *j)
{
	bk_buf_fini(&j->topic);
	bk_buf_fini(&j->body);
	bk_buf_fini(&j->map);
	bk_buf_fini(&j->name);
	bk_buf_fini(&j->value);
	bk_buf_fini(&j->base64);
}
