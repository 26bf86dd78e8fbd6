/*
 * format.c - compiles format strings and uses them to print entries, messages
 * and rows.
 */
#include "format/format_impl.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/array.h"
#include "base/log/log.h"
#include "config/opt/opt.h"
#include "format/format_parts.h"
#include "format/time_format.h"

static const char *const encodings[] = {"", "hex", "b64", "json", "iso",
    "local", "%..."};

static thread_local char problem[256];

void
bk_value_int(struct bk_value *v, int64_t number)
{
	v->kind = BK_V_INT;
	v->number = number;
}

void
bk_value_bytes(struct bk_value *v, struct bk_bytes bytes)
{
	v->kind = BK_V_BYTES;
	v->bytes = bytes;
}

void
bk_value_text(struct bk_value *v, const char *text)
{
	if (text == NULL)
		return;
	v->kind = BK_V_TEXT;
	v->bytes = bk_text_bytes(text);
}

static struct bk_piece *
add_piece(struct bk_format *f)
{
	if (BK_ARRAY_GROW(f->pieces, f->npieces) == -1)
		return (NULL);
	f->pieces[f->npieces] =
	    (struct bk_piece){.from = bk_buf_len(&f->literals)};
	return (&f->pieces[f->npieces++]);
}

/* Parse an encoding suffix, such as the "{hex}" in "%s{hex}". */
static int
parse_encoding(const char **text, struct bk_piece *p)
{
	const char *name = *text + 1;
	size_t len = strcspn(name, "}");

	if (p->letter == 'T' && name[len] == '}' &&
	    memchr(name, '%', len) != NULL) {
		p->encoding = BK_STRFTIME;
		p->time_format =
		    bk_time_format_parse(name, len, problem, sizeof(problem));
		*text = name + len + 1;
		return (p->time_format != NULL ? 0 : -1);
	}
	for (size_t i = BK_HEX; i <= (p->letter == 'T' ? BK_LOCAL : BK_ISO);
	     i++)
		if (strlen(encodings[i]) == len && name[len] == '}' &&
		    memcmp(encodings[i], name, len) == 0) {
			p->encoding = (enum bk_encoding)i;
			*text = name + len + 1;
			return (0);
		}
	(void)snprintf(problem, sizeof(problem),
	    "unknown encoding '{%.*s'; expected {hex}, {b64}, {json} or "
	    "{iso}%s",
	    len < 20 ? (int)len + 1 : 20, name,
	    p->letter == 'T' ?
		", or {local} for local time, or a strftime format such as {%F %H}" :
		"");
	return (-1);
}

/* Set `problem` to a message that lists the valid tokens. */
static void
describe_unknown_token(char letter, const char *tokens)
{
	char list[200] = "%%";

	for (size_t n = 2; *tokens != '\0' && n < sizeof(list); tokens++)
		n += (size_t)snprintf(list + n, sizeof(list) - n, ", %%%c%s",
		    *tokens, *tokens == '{' ? "KEY}" : "");
	(void)snprintf(problem, sizeof(problem),
	    "unknown token %%%c; expected one of %s", letter, list);
}

/* Parse the rest of "%{KEY}". */
static int
parse_key(const char **text, struct bk_piece *p)
{
	size_t len = strcspn(*text, "}");

	if (len == 0 || (*text)[len] != '}') {
		(void)snprintf(problem, sizeof(problem),
		    "%%{ needs a key and a closing brace, as in %%{status}");
		return (-1);
	}
	if ((p->key = strndup(*text, len)) == NULL) {
		(void)snprintf(problem, sizeof(problem), "out of memory");
		return (-1);
	}
	*text += len + 1;
	return (0);
}

/* Parse a format token such as "%s" or "%s{hex}". *text points just after the
 * "%". */
static int
parse_token(const char **text, const char *tokens, struct bk_piece *p)
{
	char letter = *(*text)++;

	if (letter == '\0') {
		(void)snprintf(problem, sizeof(problem),
		    "the format ends in %% without a letter after it; "
		    "write %%%% for a literal percent sign");
		return (-1);
	}
	if (strchr(tokens, letter) == NULL) {
		describe_unknown_token(letter, tokens);
		return (-1);
	}
	p->letter = letter;
	if (letter == '{' && parse_key(text, p) == -1)
		return (-1);
	return (**text == '{' ? parse_encoding(text, p) : 0);
}

static int
parse(struct bk_format *f, const char *text, const char *tokens)
{
	struct bk_piece *p = add_piece(f);
	int byte;

	while (p != NULL && *text != '\0') {
		byte = (unsigned char)*text++;
		if (byte == '%' && *text != '%') {
			if (parse_token(&text, tokens, p) == -1)
				return (-1);
			p = add_piece(f);
			continue;
		}
		if (byte == '%')
			text++;
		if (byte == '\\' && (byte = bk_escape_parse(&text)) == -1) {
			(void)snprintf(problem, sizeof(problem),
			    "unknown escape; expected \\n"
			    ", \\t, \\r, \\0, \\\\ or \\xNN");
			return (-1);
		}
		if (bk_buf_put_u8(&f->literals, (uint8_t)byte) == -1)
			p = NULL;
		else
			p->len++;
	}
	if (p == NULL)
		(void)snprintf(problem, sizeof(problem), "out of memory");
	return (p == NULL ? -1 : 0);
}

struct bk_format *
bk_format_parse(const char *text, const char *tokens, const char **why)
{
	struct bk_format *f = calloc(1, sizeof(*f));

	*why = problem;
	if (f == NULL) {
		(void)snprintf(problem, sizeof(problem), "out of memory");
		return (NULL);
	}
	if (parse(f, text, tokens) == 0)
		return (f);
	bk_format_free(f);
	return (NULL);
}

struct bk_format *
bk_format_option(const char *text, const char *tokens)
{
	const char *why;
	struct bk_format *f = bk_format_parse(text, tokens, &why);

	if (f == NULL)
		bk_usage("option --format: '%s': %s", text, why);
	/* In other tools, -o takes the name of a format or of a file. */
	if (strlen(text) > 2 && strpbrk(text, "%\\ \n") == NULL)
		bk_log(BK_LOG_WARNING,
		    "option --format: '%s' has no %% token, so only this text "
		    "is printed, once for each item; %s",
		    text,
		    strcasestr(text, "json") != NULL && bk_opt_exists("json") ?
			"for JSON, use -J" :
			"the manual page lists the tokens");
	return (f);
}

void
bk_format_free(struct bk_format *f)
{
	if (f == NULL)
		return;
	bk_buf_fini(&f->literals);
	for (size_t i = 0; i < f->npieces; i++) {
		bk_time_format_free(f->pieces[i].time_format);
		free(f->pieces[i].key);
	}
	free(f->pieces);
	free(f);
}

bool
bk_format_uses(const struct bk_format *f, char letter)
{
	for (size_t i = 0; i < f->npieces; i++)
		if (f->pieces[i].letter == letter)
			return (true);
	return (false);
}

const char *
bk_format_key(const struct bk_format *f, size_t i)
{
	for (size_t at = 0; at < f->npieces; at++)
		if (f->pieces[at].key != NULL && i-- == 0)
			return (f->pieces[at].key);
	return (NULL);
}

int
bk_put_time(struct bk_buf *out, int64_t ms)
{
	/* Cache the formatted timestamp, because consecutive entries often have
	 * the same one. */
	static thread_local char text[64];
	static thread_local int64_t text_ms;
	static thread_local size_t len;

	if (len == 0 || ms != text_ms) {
		int rest = (int)(ms % 1000 + 1000) % 1000;
		time_t seconds = (time_t)(ms / 1000 - (ms % 1000 < 0));
		struct tm tm;

		if (gmtime_r(&seconds, &tm) == NULL ||
		    (len = strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S",
			 &tm)) == 0)
			return (bk_put_number(out, ms));
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    ".%03dZ", rest);
		text_ms = ms;
	}
	return (bk_buf_put(out, text, len));
}

void
bk_local_time(int64_t ms, bool with_ms, char text[BK_LOCAL_TIME])
{
	time_t seconds = (time_t)(ms / 1000 - (ms % 1000 < 0));
	char zone[8] = "+0000";
	struct tm tm = {0};
	size_t len;

	(void)localtime_r(&seconds, &tm);
	(void)strftime(zone, sizeof(zone), "%z", &tm);
	len = strftime(text, BK_LOCAL_TIME, "%Y-%m-%dT%H:%M:%S", &tm);
	if (with_ms)
		len += (size_t)snprintf(text + len, BK_LOCAL_TIME - len,
		    ".%03d", (int)(ms % 1000 + 1000) % 1000);
	(void)snprintf(text + len, BK_LOCAL_TIME - len, "%.3s:%s", zone,
	    zone + 3);
}

/* Warn once that an encoding does not apply to the type of a token's value. */
static void
warn_encoding(const struct bk_piece *p)
{
	static atomic_bool warned;

	if (!warned && !atomic_exchange(&warned, true))
		bk_log(BK_LOG_WARNING,
		    "option --format: {%s} has no effect on %%%c%s; remove it",
		    encodings[p->encoding], p->letter,
		    p->key != NULL ? "KEY}" : "");
}

static int
put_int(struct bk_buf *out, const struct bk_piece *p, int64_t n)
{
	char text[BK_LOCAL_TIME];

	if (p->encoding == BK_BASE64 ||
	    (p->letter == 'R' && p->encoding != BK_PLAIN))
		warn_encoding(p);
	if (p->letter == 'R')
		return (bk_buf_put_u32(out, (uint32_t)n));
	if (p->encoding == BK_HEX)
		return (bk_buf_printf(out, "%llx", (unsigned long long)n));
	if (p->encoding == BK_ISO)
		return (bk_put_time(out, n));
	if (p->encoding == BK_STRFTIME)
		return (bk_time_format_put(p->time_format, n, out));
	if (p->encoding != BK_LOCAL)
		return (bk_put_number(out, n));
	bk_local_time(n, true, text);
	return (bk_buf_put(out, text, strlen(text)));
}

static int
put_value(struct bk_buf *out, const struct bk_piece *p,
    const struct bk_value *v)
{
	if (v->kind == BK_V_INT)
		return (put_int(out, p, v->number));
	if (v->kind == BK_V_NONE)
		return (
		    p->encoding == BK_JSON ? bk_buf_put(out, "null", 4) : 0);
	switch (p->encoding) {
	case BK_HEX:
		return (bk_put_hex(out, v->bytes));
	case BK_BASE64:
		return (bk_put_base64(out, v->bytes));
	case BK_JSON:
		return (bk_json_string(out, v->bytes));
	case BK_ISO:
	case BK_LOCAL:
	case BK_STRFTIME:
		warn_encoding(p);
		break;
	case BK_PLAIN:
		break;
	}
	return (bk_buf_put(out, v->bytes.data, v->bytes.len));
}

int
bk_format_put(const struct bk_format *f, bk_value_fn *value, void *arg,
    struct bk_buf *out)
{
	return (bk_format_put_parts(f, value, NULL, arg, out));
}

int
bk_format_put_parts(const struct bk_format *f, bk_value_fn *value,
    bk_part_fn *rewrite, void *arg, struct bk_buf *out)
{
	const uint8_t *literals = f->literals.data;
	int64_t nkeys = 0;

	for (const struct bk_piece *p = f->pieces, *end = p + f->npieces;
	     p < end; p++) {
		struct bk_value v = {BK_V_NONE, p->key != NULL ? nkeys++ : 0,
		    {NULL, 0}};
		size_t before;

		if (p->len > 0 &&
		    (bk_buf_put(out, literals + p->from, p->len) == -1 ||
			(rewrite != NULL &&
			    rewrite(arg, '\0', out, p->len) == -1)))
			return (-1);
		if (p->letter == '\0')
			continue;
		value(arg, p->letter, &v);
		before = bk_buf_len(out);
		if (put_value(out, p, &v) == -1)
			return (-1);
		if (rewrite != NULL && bk_buf_len(out) > before &&
		    rewrite(arg, p->letter, out, bk_buf_len(out) - before) ==
			-1)
			return (-1);
	}
	return (0);
}
