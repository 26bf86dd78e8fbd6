/*
 * fields.c - parses an entry in the JSON format of journalctl.
 *
 * A value is a string, an array of bytes, or null. A repeated field is an array of such
 * values. A search parses every entry, so this does not use jansson, which allocates memory
 * for each field.
 */
#include "bk-read/journal/fields.h"

#include <ctype.h>
#include <stdlib.h>

/* clang-format off */
#define NAME(text) {(const uint8_t *)(text), sizeof(text) - 1}
/* clang-format on */

static const struct bk_bytes names[FIELD_COUNT] = {
    [FIELD_REALTIME] = NAME("__REALTIME_TIMESTAMP"),
    [FIELD_SOURCE_REALTIME] = NAME("_SOURCE_REALTIME_TIMESTAMP"),
    [FIELD_HOSTNAME] = NAME("_HOSTNAME"),
    [FIELD_IDENTIFIER] = NAME("SYSLOG_IDENTIFIER"),
    [FIELD_COMM] = NAME("_COMM"),
    [FIELD_PID] = NAME("_PID"),
    [FIELD_SYSLOG_PID] = NAME("SYSLOG_PID"),
    [FIELD_MESSAGE] = NAME("MESSAGE"),
};

struct parser {
	const uint8_t *at, *end;
	/* No text is longer decoded than encoded, so the output cannot overflow. */
	uint8_t *out;
};

/* Skips white space. Returns the next byte, or -1 at the end. */
static int
peek(struct parser *p)
{
	while (p->at < p->end && *p->at <= ' ' && isspace(*p->at))
		p->at++;
	return (p->at < p->end ? *p->at : -1);
}

static bool
take(struct parser *p, char c)
{
	if (peek(p) != c)
		return (false);
	p->at++;
	return (true);
}

/* Consumes \uXXXX and returns its value, or returns -1. */
static long
take_code_unit(struct parser *p)
{
	char digits[5] = "";

	if (p->end - p->at < 6 || memcmp(p->at, "\\u", 2) != 0)
		return (-1);
	memcpy(digits, p->at + 2, 4);
	if (strspn(digits, "0123456789abcdefABCDEF") != 4)
		return (-1);
	p->at += 6;
	return (strtol(digits, NULL, 16));
}

static bool
parse_escape(struct parser *p)
{
	static const char letters[] = "\"\\/bfnrt", bytes[] = "\"\\/\b\f\n\r\t";
	static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
	const char *letter = p->end - p->at < 2 ?
	    NULL :
	    memchr(letters, p->at[1], sizeof(letters) - 1);
	long c;
	int more;

	if (letter != NULL) {
		*p->out++ = (uint8_t)bytes[letter - letters];
		p->at += 2;
		return (true);
	}
	if ((c = take_code_unit(p)) == -1)
		return (false);
	if (c >= 0xd800 && c < 0xdc00) {
		long low = take_code_unit(p);

		if (low < 0xdc00 || low > 0xdfff)
			return (false);
		c = 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
	}
	more = (c >= 0x80) + (c >= 0x800) + (c >= 0x10000);
	*p->out++ = (uint8_t)(lead[more] | c >> (6 * more));
	while (more-- > 0)
		*p->out++ = (uint8_t)(0x80 | ((c >> (6 * more)) & 0x3f));
	return (true);
}

static bool
parse_string(struct parser *p, struct bk_bytes *value)
{
	value->data = p->out;
	if (!take(p, '"'))
		return (false);
	for (;;) {
		/* Local copies stay in registers. */
		const uint8_t *at = p->at, *end = p->end;
		uint8_t *out = p->out;

		while (at < end && *at != '"' && *at != '\\')
			*out++ = *at++;
		p->at = at;
		p->out = out;
		if (at == end || *at == '"')
			break;
		if (!parse_escape(p))
			return (false);
	}
	value->len = (size_t)(p->out - value->data);
	return (take(p, '"'));
}

/* Parses an array of bytes, after its opening bracket. */
static bool
parse_bytes(struct parser *p, struct bk_bytes *value)
{
	value->data = p->out;
	do {
		unsigned byte = 0;

		if (!isdigit(peek(p)))
			return (false);
		while (p->at < p->end && isdigit(*p->at))
			if ((byte = 10 * byte + *p->at++ - '0') > UINT8_MAX)
				return (false);
		*p->out++ = (uint8_t)byte;
	} while (take(p, ','));
	value->len = (size_t)(p->out - value->data);
	return (take(p, ']'));
}

static bool
parse_single(struct parser *p, struct bk_bytes *value)
{
	if (take(p, '['))
		return (parse_bytes(p, value));
	if (peek(p) == '"')
		return (parse_string(p, value));
	*value = (struct bk_bytes){0};
	return (take(p, 'n') && take(p, 'u') && take(p, 'l') && take(p, 'l'));
}

/* Parses all values of a field, and returns the last. */
static bool
parse_values(struct parser *p, struct bk_bytes *value)
{
	if (!take(p, '['))
		return (parse_single(p, value));
	if (isdigit(peek(p)))
		return (parse_bytes(p, value));
	do {
		if (!parse_single(p, value))
			return (false);
	} while (take(p, ','));
	return (take(p, ']'));
}

bool
fields_parse(struct fields *f, struct bk_bytes payload, uint8_t *space)
{
	struct parser p = {payload.data, payload.data + payload.len, NULL};
	struct bk_bytes name, value;

	p.out = space;
	*f = (struct fields){0};
	if (!take(&p, '{'))
		return (false);
	do {
		if (!parse_string(&p, &name) || !take(&p, ':') ||
		    !parse_values(&p, &value))
			return (false);
		for (size_t i = 0; i < FIELD_COUNT; i++)
			if (bk_bytes_equal(name, names[i]))
				f->values[i] = value;
		if (bk_bytes_equal(name, names[FIELD_MESSAGE]))
			f->message_is_null = value.data == NULL;
	} while (take(&p, ','));
	return (take(&p, '}') && peek(&p) == -1);
}
