/*
 * short.c - formats an entry as "journalctl --quiet" of systemd 252 does in a pipe:
 *
 *	Dec 24 03:00:00 HOST IDENTIFIER[PID]: MESSAGE
 *
 * Binary data is shown by its size, such as "1.0K". systemd 257 omits a decimal of 0.
 */
#include "bk-read/journal/short.h"

#include "base/text/printable.h"
#include "base/xalloc.h"
#include "format/format.h"
#include "format/journal_json.h"
#include "meta/ledger/tree.h"

#include <ctype.h>

#define LABEL_LIMIT 300 /* A longer host, identifier or pid is left out. */
#define TIME_LIMIT (INT64_C(1) << 55) /* In microseconds. */
#define TAB "        "

/* Returns the microseconds in a field, or 0 if it is not a valid time. */
static int64_t
parse_time(struct bk_bytes value)
{
	int64_t us = bk_digits_parse(value);

	return (us > 0 && us < TIME_LIMIT ? us : 0);
}

/* Returns whether a valid sequence is U+FDD0 to U+FDEF, or ends in FFFE or FFFF. */
static bool
is_noncharacter(const uint8_t *p, size_t n)
{
	uint32_t c = *p & (0x7fU >> n);

	for (size_t i = 1; i < n; i++)
		c = c << 6 | (p[i] & 0x3fU);
	return ((c >= 0xfdd0 && c <= 0xfdef) || (c & 0xfffe) == 0xfffe);
}

static bool
is_printable(struct bk_bytes text)
{
	for (size_t i = 0, n; i < text.len; i += n) {
		struct bk_bytes rest = {text.data + i, text.len - i};
		uint8_t c = *rest.data;

		if ((c >= ' ' && c <= '~') || c == '\t' || c == '\n')
			n = 1;
		else if ((n = bk_utf8_length(rest.data, rest.len)) == 0 ||
		    bk_control_length(rest) > 0 ||
		    is_noncharacter(rest.data, n))
			return (false);
	}
	return (true);
}

/* Appends a field after a separator. Returns false if the field cannot be shown. */
static bool
put_label(struct short_format *s, char separator, struct bk_bytes value)
{
	if (value.data == NULL || value.len >= LABEL_LIMIT ||
	    !is_printable(value))
		return (false);
	xbuf_put(&s->text, &separator, 1);
	xbuf_put(&s->text, value.data, value.len);
	return (true);
}

/* Appends all that precedes the message. Returns the indentation of further lines. */
static size_t
put_header(struct short_format *s, const struct bk_bytes *values, time_t second)
{
	size_t uncounted = 0;
	struct tm tm;

	if (s->date[0] == '\0' || second != s->second) {
		s->second = second;
		if (localtime_r(&second, &tm) == NULL ||
		    strftime(s->date, sizeof(s->date), "%b %d %T", &tm) == 0)
			s->date[0] = '\0';
	}
	xbuf_put(&s->text, s->date, strlen(s->date));
	(void)put_label(s, ' ', values[BK_JOURNAL_HOSTNAME]);
	if (!put_label(s, ' ', values[BK_JOURNAL_IDENTIFIER]) &&
	    !put_label(s, ' ', values[BK_JOURNAL_COMM])) {
		/* journalctl does not indent for this word. */
		uncounted = strlen(" unknown");
		xbuf_put(&s->text, " unknown", uncounted);
	}
	if (put_label(s, '[', values[BK_JOURNAL_PID]) ||
	    put_label(s, '[', values[BK_JOURNAL_SYSLOG_PID]))
		xbuf_put(&s->text, "]", 1);
	xbuf_put(&s->text, ": ", 2);
	return (bk_buf_len(&s->text) - uncounted);
}

/* Returns the length of the colour (ESC [ ... m) or the terminal command (ESC ] ... BEL)
 * at p, which is an ESC, or 0 if there is none. */
static size_t
sequence_length(const uint8_t *p, size_t left)
{
	size_t n = 2;
	bool is_colour;

	if (left <= n || (p[1] != '[' && p[1] != ']'))
		return (0);
	is_colour = p[1] == '[';
	while (n < left &&
	    (is_colour ? isdigit(p[n]) || p[n] == ';' || p[n] == '\0' :
			 p[n] >= ' ' && p[n] <= '~'))
		n++;
	return (n < left && p[n] == (is_colour ? 'm' : '\a') ? n + 1 : 0);
}

/* Returns the message with spaces for tabs, and without the sequences above and the
 * carriage returns at the ends of lines. */
static struct bk_bytes
clean(struct short_format *s, struct bk_bytes message)
{
	s->message.end = 0;
	for (size_t i = 0, n; i < message.len; i += n) {
		const uint8_t *p = message.data + i;
		size_t left = message.len - i;
		bool keep = true;

		if (*p == '\t') {
			xbuf_put(&s->message, TAB, strlen(TAB));
			n = 1;
			keep = false;
		} else if (*p == '\r') {
			for (n = 1; n < left && p[n] == '\r';)
				n++;
			keep = n < left && p[n] != '\n';
		} else if (*p != '\033') {
			for (n = 1; n < left && p[n] >= ' ';)
				n++;
		} else if ((n = sequence_length(p, left)) > 0) {
			keep = false;
		} else {
			/* Any other ESC protects the byte after it. */
			n = left > 1 ? 2 : 1;
		}
		if (keep)
			xbuf_put(&s->message, p, n);
	}
	return (bk_buf_content(&s->message));
}

static void
put_blob(struct short_format *s, size_t size)
{
	const char *unit = "KMG";

	for (; size >= 1 << 20 && unit[1] != '\0'; unit++)
		size >>= 10;
	if (size < 1024)
		xbuf_printf(&s->text, "[%zuB blob data]", size);
	else
		xbuf_printf(&s->text, "[%zu.%zu%c blob data]", size / 1024,
		    size * 10 / 1024 % 10, *unit);
}

static void
put_lines(struct short_format *s, struct bk_bytes message, size_t indent)
{
	for (size_t i = 0, n; i < message.len; i += n + 1) {
		const uint8_t *p = message.data + i;
		const uint8_t *end = memchr(p, '\n', message.len - i);

		n = end != NULL ? (size_t)(end - p) : message.len - i;
		if (i > 0)
			xbuf_printf(&s->text, "\n%*s", (int)indent, "");
		xbuf_put(&s->text, p, n);
	}
}

enum short_result
short_convert(struct short_format *s, struct bk_bytes payload,
    struct bk_bytes *text)
{
	struct bk_journal_fields f;
	struct bk_bytes message;
	int64_t received, sent;
	size_t indent;
	uint8_t *space;

	*text = payload;
	if (payload.len == 0)
		return (SHORT_FOREIGN);
	space = xbuf_reserve(&s->values, payload.len);
	if (!bk_journal_parse(&f, payload, space) ||
	    (received = parse_time(f.values[BK_JOURNAL_REALTIME])) == 0)
		return (SHORT_FOREIGN);
	if (f.values[BK_JOURNAL_MESSAGE].data == NULL && !f.message_is_null)
		return (SHORT_HIDDEN);
	s->text.end = 0;
	sent = parse_time(f.values[BK_JOURNAL_SOURCE_REALTIME]);
	indent = put_header(s, f.values,
	    (time_t)((sent != 0 ? sent : received) / 1000000));
	message = f.message_is_null ? bk_text_bytes("[message not stored]") :
				      clean(s, f.values[BK_JOURNAL_MESSAGE]);
	if (is_printable(message))
		put_lines(s, message, indent);
	else
		put_blob(s, message.len);
	*text = bk_buf_content(&s->text);
	return (SHORT_CONVERTED);
}

void
short_fini(struct short_format *s)
{
	bk_buf_fini(&s->values);
	bk_buf_fini(&s->message);
	bk_buf_fini(&s->text);
}
