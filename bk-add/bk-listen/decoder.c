/* decoder.c - detects the framing of a connection, and parses octet-counted frames. */
#include "bk-add/bk-listen/decoder.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <ctype.h>
#include <sys/param.h>

/* A longer number is not a length. It may be the Unix time at the start of a line. */
#define COUNT_DIGITS 9

enum header { HEADER_INCOMPLETE, HEADER_VALID, HEADER_INVALID };

/* Parse the digits and the space that precede a frame. Set *size to their length, and
 * *count to the number. */
static enum header
parse_header(struct bk_bytes in, size_t *size, size_t *count)
{
	size_t n = 0;

	for (*count = 0; n < in.len && n < COUNT_DIGITS && isdigit(in.data[n]);
	     n++)
		*count = *count * 10 + (size_t)(in.data[n] - '0');
	*size = n + 1;
	if (n == in.len)
		return (HEADER_INCOMPLETE);
	return (n > 0 && in.data[n] == ' ' ? HEADER_VALID : HEADER_INVALID);
}

static enum listen_framing
detect(const struct decoder *d)
{
	struct bk_bytes in = bk_buf_content(&d->buf);
	size_t size, count;

	if (parse_header(in, &size, &count) == HEADER_INVALID)
		return (FRAMING_LINES);
	if (in.len <= size)
		return (d->is_flushing ? FRAMING_LINES : FRAMING_AUTO);
	return (in.data[size] == '<' ? FRAMING_OCTETS : FRAMING_LINES);
}

size_t
decoder_frame_size(struct bk_bytes start)
{
	size_t size, count;

	if (*start.data == '\n' || *start.data == '\r')
		return (1);
	if (parse_header(start, &size, &count) != HEADER_VALID)
		return (0);
	return (size + count);
}

/* Consume the next header, and any line ends before it. Return whether a frame has
 * begun. */
static bool
begin_frame(struct decoder *d)
{
	struct bk_bytes in;
	size_t size, count;

	while (d->frame_left == 0 && (in = bk_buf_content(&d->buf)).len > 0) {
		enum header header = parse_header(in, &size, &count);

		if (*in.data == '\n' || *in.data == '\r') {
			d->buf.start++;
		} else if (header == HEADER_VALID) {
			d->buf.start += size;
			d->frame_left = count;
			d->has_frame = true;
		} else if (header == HEADER_INCOMPLETE && !d->is_flushing) {
			break;
		} else {
			bk_log(BK_LOG_WARNING,
			    "connection from %s: invalid octet count; storing the rest as lines; if the sender writes lines, use --framing=lines",
			    d->sender);
			d->framing = FRAMING_LINES;
			/* The previous count may have been too small. */
			if (d->has_frame)
				rules_note_cut(&d->rules);
			break;
		}
	}
	return (d->frame_left > 0);
}

static enum bk_status
next_frame(struct decoder *d, struct bk_split_entry *cut)
{
	while (begin_frame(d)) {
		size_t wanted = MIN(d->frame_left, d->spec->max);
		size_t len = MIN(wanted, bk_buf_len(&d->buf));

		if (len == 0 || (len < wanted && !d->is_flushing))
			break;
		cut->payload = (struct bk_bytes){bk_buf_head(&d->buf), len};
		d->buf.start += len;
		d->frame_left -= len;
		cut->ended = d->frame_left == 0;
		if (cut->ended)
			cut->payload = decoder_trim(d->spec, cut->payload);
		if (cut->payload.len > 0 || !d->spec->skip_empty)
			return (BK_OK);
	}
	/* The sender may now stay idle. */
	bk_buf_shrink(&d->buf);
	return (BK_ENOENTRY);
}

static void
put_lines(struct decoder *d, struct bk_bytes input)
{
	size_t len;

	for (size_t at = 0; at < input.len; at += len) {
		uint8_t *to = xnonnull(bk_splitter_reserve(d->lines, &len));

		len = MIN(len, input.len - at);
		if (d->has_delimiter) {
			memcpy(to, input.data + at, len);
			bk_splitter_commit(d->lines, len);
		} else {
			bk_splitter_commit(d->lines,
			    syslog_nul_copy(&d->nul, to,
				(struct bk_bytes){input.data + at, len}));
		}
	}
}

static enum bk_status
next_line(struct decoder *d, struct bk_input_item *item)
{
	if (d->lines == NULL) {
		struct bk_framing_spec spec = *d->spec;

		spec.split = spec.frees_buffer = true;
		spec.input_name = d->sender;
		d->lines = xnonnull(bk_splitter_new(&spec));
		put_lines(d, bk_buf_content(&d->buf));
		bk_buf_fini(&d->buf);
	}
	if (d->is_flushing)
		bk_splitter_eof(d->lines);
	item->splitter = d->lines;
	return (bk_splitter_next(d->lines, &item->cut));
}

/* Look for a TLS ClientHello. Return BK_OK once the input can be decoded. */
static enum bk_status
check_tls(struct decoder *d)
{
	/* The minor version and the length vary. */
	static const uint8_t hello[] = {0x16, 3, 0, 0, 0, 1},
			     mask[] = {0xff, 0xff, 0xfc, 0x80, 0, 0xff};
	struct bk_bytes in = bk_buf_content(&d->buf);
	size_t n = 0;

	while (n < MIN(in.len, sizeof(hello)) &&
	    (in.data[n] & mask[n]) == hello[n])
		n++;
	if (n < sizeof(hello) && n == in.len && !d->is_flushing)
		return (BK_ENOENTRY);
	d->has_checked_tls = true;
	if (n < sizeof(hello))
		return (BK_OK);
	bk_log(BK_LOG_WARNING,
	    "connection from %s: the sender uses TLS, which bk-listen does not support; "
	    "put socat or stunnel in front, as bk-recipes(7) shows",
	    d->sender);
	if (d->framing == FRAMING_LINES)
		return (BK_OK);
	decoder_fini(d);
	return (BK_EPROTO);
}

static enum bk_status
next_message(struct decoder *d, struct bk_input_item *item)
{
	enum bk_status status = BK_ENOENTRY;

	*item = (struct bk_input_item){0};
	if (!d->has_checked_tls) {
		enum bk_status checked = check_tls(d);

		if (checked != BK_OK)
			return (checked);
	}
	if (d->framing == FRAMING_AUTO)
		d->framing = detect(d);
	if (d->framing == FRAMING_OCTETS)
		status = next_frame(d, &item->cut);
	if (d->framing == FRAMING_LINES)
		status = next_line(d, item);
	if (status == BK_ENOENTRY && d->is_flushing) {
		d->is_flushing = d->is_complete = false;
		decoder_fini(d);
	}
	if (status == BK_OK && !item->cut.ended &&
	    item->cut.payload.len == d->spec->max && !d->spec->split &&
	    !d->has_warned) {
		d->has_warned = true;
		bk_log(BK_LOG_WARNING,
		    "connection from %s: storing a message in parts, because it exceeds %zu bytes",
		    d->sender, d->spec->max);
	}
	return (status);
}

static bool
is_cut(const struct decoder *d, const struct bk_split_entry *cut)
{
	return (!cut->ended && !(d->is_complete && decoder_buffered(d) == 0));
}

enum bk_status
decoder_next(struct decoder *d, struct bk_input_item *item)
{
	enum bk_status status;

	do
		status = next_message(d, item);
	while (status == BK_OK &&
	    !message_prepare(d->o, &d->rules, item, d->prefix_len,
		is_cut(d, &item->cut)));
	return (status);
}

void
decoder_put(struct decoder *d, struct bk_bytes input)
{
	if (d->lines != NULL) {
		put_lines(d, input);
		return;
	}
	xbuf_put(&d->buf, input.data, input.len);
}

void
decoder_flush(struct decoder *d, bool is_complete)
{
	d->is_complete = is_complete;
	d->is_flushing = true;
}

int64_t
decoder_idle(struct decoder *d)
{
	return (d->lines != NULL ? bk_splitter_idle(d->lines) : BK_FOREVER);
}

void
decoder_end_record(struct decoder *d)
{
	if (d->lines != NULL)
		(void)bk_splitter_flush(d->lines);
}

size_t
decoder_buffered(const struct decoder *d)
{
	return (d->lines != NULL ? bk_splitter_rest(d->lines).len :
				   bk_buf_len(&d->buf));
}

bool
decoder_is_inside_entry(const struct decoder *d)
{
	if (d->lines != NULL)
		return (bk_splitter_needs(d->lines) > 0);
	return (d->frame_left > 0 || bk_buf_len(&d->buf) > 0);
}

struct bk_bytes
decoder_trim(const struct bk_framing_spec *spec, struct bk_bytes message)
{
	size_t n = spec->delim_len;

	if (message.len >= n &&
	    memcmp(message.data + message.len - n, spec->delim, n) == 0)
		message.len -= n;
	return (message);
}

void
decoder_fini(struct decoder *d)
{
	bk_splitter_free(d->lines);
	d->lines = NULL;
	bk_buf_fini(&d->buf);
}
