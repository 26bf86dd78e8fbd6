/*
 * content_impl.h - the decoder of a compressed file, which the files of content.h share.
 *
 *   decoder_pool.c  creates and drops decoders, so that their memory stays within a limit
 *   decoder.c       decompresses the four formats
 *   content.c       opens a file, detects its format and reads it
 *
 * A decoder only moves forwards, and keeps the last HISTORY bytes of its output. To read an
 * earlier offset, or after the pool has dropped the decoder, a new decoder starts at the
 * beginning of the file. The pool therefore never drops a decoder that has a turn.
 */
#ifndef ADD_CONTENT_IMPL_H
#define ADD_CONTENT_IMPL_H

#include "bk-add/bk-ship/content/content.h"

#include <bsd/sys/queue.h>
#include <bzlib.h>
#include <isa-l/igzip_lib.h>
#include <lzma.h>
#include <zstd.h>

/* Decompressed bytes that are kept for reading backwards. */
#define HISTORY 16384
#define CHUNK 65536

struct content_decoder {
	LIST_ENTRY(content_decoder) link;
	struct content *owner;
	bool has_turn;
	int64_t used; /* The monotonic time of the last read. */
	ZSTD_DStream *zstd;
	struct inflate_state gzip;
	lzma_stream xz;
	bz_stream bzip2;
	/* True between two compressed streams, where the file may end. */
	bool at_boundary;
	bool corrupt;
	int64_t in_offset; /* File offset of the next compressed read. */
	size_t in_start, in_end;
	int64_t out_offset; /* Offset of out[0] in the content. */
	size_t out_len;
	uint8_t in[CHUNK], out[HISTORY + CHUNK];
};

static inline bool
content_has_decoder(const struct content *c)
{
	return (
	    content_is_compressed(c) && c->encoding != ENCODING_UNSUPPORTED);
}

/* decoder_pool.c */

/* Return the file's decoder, which is created if necessary, and record its use. */
struct content_decoder *content_use_decoder(struct content *c);
/* Exit at once if memory is lacking. Files are identified by their content, so continuing
 * could skip or repeat the unreadable file. The next run recovers as it does after a kill. */
void content_require_memory(const struct content *c, bool has_memory);

/* decoder.c */

/* Do the work of content_read() for an open, compressed file. */
ssize_t content_decode(struct content *c, uint8_t *data, size_t len,
    int64_t offset);

#endif
