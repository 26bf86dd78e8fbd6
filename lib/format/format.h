/*
 * format.h - format strings such as "%l:%e %s\n", and encoders for JSON output.
 * A format is compiled once. It consists of literal text and tokens, each a "%"
 * and a letter whose meaning the program defines.
 */
#ifndef BK_FORMAT_H
#define BK_FORMAT_H

#include "base/buf.h"

#include <stdint.h>

/* The value that replaces a format token, such as %s, in the output for one
 * entry, message or row. */
struct bk_value {
	enum { BK_V_NONE, BK_V_INT, BK_V_TEXT, BK_V_BYTES } kind;
	int64_t number;
	struct bk_bytes bytes; /* For BK_V_TEXT and BK_V_BYTES. */
};

void bk_value_int(struct bk_value *v, int64_t number);
void bk_value_bytes(struct bk_value *v, struct bk_bytes bytes);
/* Set a text value. If text is NULL, v stays unchanged. */
void bk_value_text(struct bk_value *v, const char *text);

struct bk_format;

/* Compile a format string. `tokens` lists the letters allowed after "%"; for
 * example, "se" allows %s and %e, and "{" allows %{KEY}. On failure, returns NULL
 * with a thread-local message in *why. */
struct bk_format *bk_format_parse(const char *text, const char *tokens,
    const char **why);
/* Compile the value of -o. Exits on an error, and warns about a likely
 * mistake. */
struct bk_format *bk_format_option(const char *text, const char *tokens);
void bk_format_free(struct bk_format *f);
/* Return whether the format contains "%" followed by `letter`. Callers use this
 * to avoid keeping data that is never printed. */
bool bk_format_uses(const struct bk_format *f, char letter);
/* Return the key of the i-th %{KEY}, counted from 0, or NULL if there are fewer. */
const char *bk_format_key(const struct bk_format *f, size_t i);

/*
 * bk_format_put() appends one formatted item to out. For each token it calls
 * value() to fill *v, which starts as BK_V_NONE. Returns 0, or -1 when out of
 * memory.
 *
 * - For the i-th %{KEY}, the letter is "{" and v->number starts as i.
 * - BK_V_NONE prints nothing, or null with {json}.
 * - %R prints a number as 4 big-endian bytes.
 * - {hex}, {b64} and {json} encode the value. {json} replaces invalid UTF-8
 *   with U+FFFD.
 * - {iso} prints milliseconds since the epoch as 2009-02-13T23:31:30.123Z, and
 *   %T{local} prints them in the local time zone. %T{%F %H} formats the local
 *   time with strftime(3).
 */
typedef void bk_value_fn(void *arg, char letter, struct bk_value *v);
int bk_format_put(const struct bk_format *f, bk_value_fn *value, void *arg,
    struct bk_buf *out);

/*
 * bk_format_scan() parses a line according to a format and calls value() for
 * each token. A token's value extends to the first occurrence of the literal
 * text that follows the token, or to the end of the line. {hex} and {b64}
 * values are decoded into scratch, which is emptied first. Returns 0, or -1
 * with a thread-local message in *why if the line does not match or memory is
 * short.
 */
typedef void bk_scan_fn(void *arg, char letter, struct bk_bytes value);
int bk_format_scan(const struct bk_format *f, struct bk_bytes line,
    bk_scan_fn *value, void *arg, struct bk_buf *scratch, const char **why);
/* Return whether bk_format_scan() can parse input with this format. Each token
 * must appear only once, tokens must be separated by literal text, and the only
 * encodings allowed are {hex} and {b64}. If the result is false, *why gives the
 * reason. */
bool bk_format_is_scannable(const struct bk_format *f, const char **why);

/* Parse one of the escapes \n \t \r \0 \\ \xNN. *text points just after the
 * backslash and is advanced past the escape. Returns the byte, or -1 for an
 * unknown escape. */
int bk_escape_parse(const char **text);

/* The following functions append to the buffer `out`. They return 0, or -1 when
 * out of memory. */
int bk_put_number(struct bk_buf *out, int64_t n);
/* Append a time, given in milliseconds since the epoch, in the form
 * 2009-02-13T23:31:30.123Z. */
int bk_put_time(struct bk_buf *out, int64_t ms);
int bk_put_hex(struct bk_buf *out, struct bk_bytes bytes);
int bk_put_base64(struct bk_buf *out, struct bk_bytes bytes);
/* Append a name, such as that of a topic, in a form that is safe to print.
 * Backslashes, control characters and invalid UTF-8 are written as backslash
 * escapes, such as \n or \xNN. */
int bk_put_escaped(struct bk_buf *out, struct bk_bytes name);
/* Append a payload and a newline for a terminal. Control characters are written as \xNN,
 * except in colours, tabs and line ends. */
int bk_put_terminal_line(struct bk_buf *out, struct bk_bytes text);
/* Append a quoted JSON string. Invalid UTF-8 becomes U+FFFD. */
int bk_json_string(struct bk_buf *out, struct bk_bytes text);
/* Append a member with a string value, and a comma. If `name` is not valid UTF-8, also
 * append its exact bytes in base64, with "_b64" after the key. */
int bk_json_name(struct bk_buf *out, const char *key, struct bk_bytes name);
/* Append a member with a time in the form of bk_put_time(), and a comma. */
int bk_json_iso_time(struct bk_buf *out, const char *key, int64_t ms);
/* Append the time `ms`, in milliseconds since the epoch, as two JSON members:
 * "ts" with the number and "time" with its ISO 8601 form. A comma follows each.
 * Appends nothing if `ms` is 0, which stands for an unknown time. */
int bk_json_time(struct bk_buf *out, int64_t ms);
/* Append "payload":"TEXT" if the payload is valid UTF-8, and
 * "payload_b64":"BASE64" otherwise. */
int bk_json_payload(struct bk_buf *out, struct bk_bytes payload);
bool bk_utf8_valid(struct bk_bytes text);
/* Return the length of the longest prefix that is valid UTF-8. */
size_t bk_utf8_span(const uint8_t *p, size_t len);
/* Return the length of the UTF-8 sequence at p, or 0 if it is invalid. Overlong
 * forms, surrogates and code points above U+10FFFF are invalid (RFC 3629). */
size_t bk_utf8_length(const uint8_t *p, size_t left);
/* Return the length of the sequence at p that sets a terminal's colours, or 0. */
size_t bk_colour_length(const uint8_t *p, size_t left);

/* Format milliseconds since the epoch as local time, with or without the
 * fraction: "2009-02-14T00:31:30.123+01:00". */
#define BK_LOCAL_TIME 48
void bk_local_time(int64_t ms, bool with_ms, char text[BK_LOCAL_TIME]);

#endif
