/*
 * json_line.c - takes the topic, headers, payload and due time from a JSON object.
 * A key with the suffix "_b64" takes precedence. All other keys are ignored.
 */
#include "hub-pub/json_line.h"

#include "format/format.h"
#include "format/headers.h"

#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_MEMORY "out of memory"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"
#define NUL_ESCAPE "\\u0000"
#define DECODE_FLAGS \
	(JSON_ALLOW_NUL | JSON_DECODE_ANY | JSON_DECODE_INT_AS_REAL)

static struct bk_bytes
bytes_of(const json_t *string)
{
	return ((struct bk_bytes){(const uint8_t *)json_string_value(string),
	    json_string_length(string)});
}

/* Replace `out` with a decoded string. Return false if `string` is not base64, or
 * when out of memory. */
static bool
decode_base64(const json_t *string, struct bk_buf *out)
{
	size_t len = json_string_length(string);
	uint8_t *to;

	bk_buf_consume(out, bk_buf_len(out));
	if (!json_is_string(string) ||
	    (to = bk_buf_reserve(out, len + 1)) == NULL ||
	    sodium_base642bin(to, len, json_string_value(string), len, NULL,
		&len, NULL, sodium_base64_VARIANT_ORIGINAL) != 0)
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

/* Replace `out` with the value of `key` or `key_b64`, and set *found if there is one. */
static const char *
get_bytes(struct json_line *j, const json_t *object, const char *key,
    const char *key_b64, struct bk_buf *out, bool *found)
{
	const json_t *text = json_object_get(object, key);
	const json_t *encoded = json_object_get(object, key_b64);

	bk_buf_consume(out, bk_buf_len(out));
	*found = text != NULL || encoded != NULL;
	if (encoded != NULL)
		return (decode_base64(encoded, out) ?
			NULL :
			wrong_type(j, key_b64, "a string in base64"));
	if (text == NULL)
		return (NULL);
	if (!json_is_string(text))
		return (wrong_type(j, key, "a string"));
	return (bk_buf_put(out, json_string_value(text),
		    json_string_length(text)) == 0 ?
		NULL :
		NO_MEMORY);
}

static const char *
get_exact_headers(struct json_line *j, const json_t *pairs)
{
	bool valid = json_is_array(pairs);

	for (size_t i = 0; valid && i < json_array_size(pairs); i++) {
		const json_t *pair = json_array_get(pairs, i);

		valid = json_array_size(pair) == 2 &&
		    decode_base64(json_array_get(pair, 0), &j->name) &&
		    decode_base64(json_array_get(pair, 1), &j->value);
		if (valid &&
		    bk_hub_map_put(&j->map, bk_buf_content(&j->name),
			bk_buf_content(&j->value)) == -1)
			return (NO_MEMORY);
	}
	return (valid ?
		NULL :
		wrong_type(j, "headers_b64", "an array of pairs in base64"));
}

/* hub-sub encodes only the values that are not UTF-8. Any other header whose name ends
 * in "_b64" therefore has that name. */
static int
put_header(struct json_line *j, struct bk_bytes name, const json_t *value)
{
	if (!bk_header_has_b64_suffix(name) ||
	    !decode_base64(value, &j->value) ||
	    bk_utf8_valid(bk_buf_content(&j->value)))
		return (bk_hub_map_put(&j->map, name, bytes_of(value)));
	name.len -= strlen("_b64");
	return (bk_hub_map_put(&j->map, name, bk_buf_content(&j->value)));
}

static const char *
get_headers(struct json_line *j, const json_t *object)
{
	const json_t *pairs = json_object_get(object, "headers_b64");
	json_t *headers = json_object_get(object, "headers");

	bk_buf_consume(&j->map, bk_buf_len(&j->map));
	if (pairs != NULL)
		return (get_exact_headers(j, pairs));
	if (headers == NULL || json_is_null(headers))
		return (NULL);
	if (!json_is_object(headers))
		return (wrong_type(j, "headers", "an object of strings"));
	for (void *at = json_object_iter(headers); at != NULL;
	     at = json_object_iter_next(headers, at)) {
		const json_t *value = json_object_iter_value(at);

		if (!json_is_string(value))
			return (
			    wrong_type(j, "headers", "an object of strings"));
		if (put_header(j, bk_text_bytes(json_object_iter_key(at)),
			value) == -1)
			return (NO_MEMORY);
	}
	return (NULL);
}

/* A fraction of a millisecond is rounded up, so that no message is early. */
static const char *
get_due(struct json_line *j, const json_t *object)
{
	const json_t *due = json_object_get(object, "due_ts");
	double ms = json_number_value(due);

	j->due = (struct bk_hub_due){BK_DUE_NOW, 0};
	if (j->ignores_due || due == NULL || json_is_null(due))
		return (NULL);
	if (!json_is_number(due) || ms < 0 || ms > (double)BK_HUB_DUE_MAX)
		return (wrong_type(j, "due_ts",
		    "a number of milliseconds since 1970"));
	j->due = (struct bk_hub_due){BK_DUE_AT, (int64_t)ms};
	j->due.ms += (double)j->due.ms < ms;
	return (NULL);
}

static const char *
get_parts(struct json_line *j, const json_t *object)
{
	const char *why;
	bool has_body;

	if (!json_is_object(object))
		return ("the line is not a JSON object");
	if ((why = get_bytes(j, object, "topic", "topic_b64", &j->topic,
		 &j->has_topic)) != NULL ||
	    (why = get_bytes(j, object, "payload", "payload_b64", &j->body,
		 &has_body)) != NULL ||
	    (why = get_due(j, object)) != NULL)
		return (why);
	return (has_body ? get_headers(j, object) :
			   "the key \"payload\" or \"payload_b64\" is missing");
}

/* Return the closing quote of the string that begins at `quote`, or the end of the
 * text. */
static char *
end_of_string(char *quote)
{
	char *at = quote + 1;

	while (*at != '\0' && *at != '"')
		at += at[0] == '\\' && at[1] != '\0' ? 2 : 1;
	return (at);
}

/* In the keys of a JSON text, replace each escaped NUL byte with U+0001. */
static void
mask_nul_in_keys(char *text)
{
	char *at, *end;

	for (; (at = strchr(text, '"')) != NULL; text = end + 1) {
		if (*(end = end_of_string(at)) == '\0')
			return;
		if (end[1 + strspn(end + 1, " \t\r")] != ':')
			continue;
		for (; at < end; at += *at == '\\' ? 2 : 1)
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
	char *masked = calloc(1, len + 1);
	json_error_t error;
	const char *why;
	json_t *object;

	if (masked == NULL)
		return (NO_MEMORY);
	memcpy(masked, text, len);
	mask_nul_in_keys(masked);
	if ((object = json_loadb(masked, len, DECODE_FLAGS, &error)) == NULL)
		why = invalid_json(j, &error);
	else if (json_object_get(object, "headers_b64") == NULL)
		why = "a NUL byte in a key requires \"headers_b64\"";
	else
		why = get_parts(j, object);
	json_decref(object);
	free(masked);
	return (why);
}

const char *
json_line_parse(struct json_line *j, struct bk_bytes line)
{
	json_error_t error;
	const char *text, *why;
	size_t mark = strlen(BYTE_ORDER_MARK);
	json_t *object;

	if (line.len < mark || memcmp(line.data, BYTE_ORDER_MARK, mark) != 0)
		mark = 0;
	text = line.len > 0 ? (const char *)line.data + mark : "";
	object = json_loadb(text, line.len - mark, DECODE_FLAGS, &error);
	if (object != NULL)
		why = get_parts(j, object);
	else if (json_error_code(&error) == json_error_null_byte_in_key)
		why = parse_with_nul_in_key(j, text, line.len - mark);
	else
		why = invalid_json(j, &error);
	json_decref(object);
	return (why);
}

void
json_line_fini(struct json_line *j)
{
	bk_buf_fini(&j->topic);
	bk_buf_fini(&j->body);
	bk_buf_fini(&j->map);
	bk_buf_fini(&j->name);
	bk_buf_fini(&j->value);
}
