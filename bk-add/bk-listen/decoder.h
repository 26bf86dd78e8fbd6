/*
 * decoder.h - divides the bytes of one connection into entries, either at delimiters or by
 * the octet counting of RFC 6587. It does no I/O, and rejects only TLS.
 */
#ifndef ADD_DECODER_H
#define ADD_DECODER_H

#include "bk-add/bk-listen/listen_options.h"
#include "bk-add/bk-listen/message.h"
#include "bk-add/bk-listen/syslog_nul.h"

/* The most that decoder_put() takes. It is less than a splitter's buffer, so the splitter
 * frees that buffer whenever it has no more entries. */
#define DECODER_INPUT_MAX 65536

/* The caller sets the first six members, and zeroes the others. */
struct decoder {
	const struct options *o;
	const struct bk_framing_spec *spec;
	const char *sender; /* The name for warnings. */
	uint8_t prefix_len; /* See message_prepare(). */
	enum listen_framing framing;
	bool has_delimiter; /* The user has chosen the delimiter. */

	/* NULL unless the framing is FRAMING_LINES. */
	struct bk_splitter *lines;
	struct bk_buf buf; /* The input that `lines` does not have. */
	size_t frame_left; /* The unreturned bytes of a counted frame. */
	struct syslog_nul nul;
	struct rules_input rules;
	bool is_flushing, has_warned, has_checked_tls, has_frame;
	bool is_complete; /* The flush is at the end of a message. */
};

void decoder_fini(struct decoder *d);
/* Add input after decoder_next() has run out of it. */
void decoder_put(struct decoder *d, struct bk_bytes input);
/* Make decoder_next() return an incomplete entry too. More input may follow afterwards.
 * `is_complete` is true if the entry lacks only its delimiter. */
void decoder_flush(struct decoder *d, bool is_complete);
/* Get the next entry that is not omitted, after message_prepare(). It is valid until the
 * decoder is next changed. Return BK_OK, BK_ENOENTRY, BK_ENOMEM, or BK_EPROTO if the
 * connection must be refused. */
enum bk_status decoder_next(struct decoder *d, struct bk_input_item *item);
/* Report that the sender has paused. Return the monotonic time at which to call
 * decoder_end_record() if the pause lasts, or BK_FOREVER. */
int64_t decoder_idle(struct decoder *d);
/* Make decoder_next() return the lines that --multiline withholds. */
void decoder_end_record(struct decoder *d);
/* Return the number of buffered bytes. */
size_t decoder_buffered(const struct decoder *d);
/* Return whether the input so far ends inside a line or frame. */
bool decoder_is_inside_entry(const struct decoder *d);

/* Return the size, with its header, of the counted frame that begins with the nonempty
 * `start`. Return 1 for a line end between frames, and 0 for anything else. */
size_t decoder_frame_size(struct bk_bytes start);
/* Return a frame or datagram without the one delimiter that may end it. */
struct bk_bytes decoder_trim(const struct bk_framing_spec *spec,
    struct bk_bytes message);

#endif
