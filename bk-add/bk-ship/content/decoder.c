/* decoder.c - decompresses gzip, zstd, xz and bzip2. Each step consumes d->in and
 * extends d->out. */
#include "bk-add/bk-ship/content/content_impl.h"

#include "loop/core/loop.h"

#include <errno.h>
#include <string.h>
#include <sys/param.h>
#include <zstd_errors.h>

/* The memory limit for an xz file. The highest preset needs 65 MiB. */
#define XZ_MEMORY_MAX (256 << 20)
#define BZIP2_MEMORY (4 << 20)

/* Skip the NUL bytes that may follow a stream. Return whether input remains. */
static bool
skip_padding(struct content_decoder *d)
{
	while (d->in_start < d->in_end && d->in[d->in_start] == '\0')
		d->in_start++;
	return (d->in_start < d->in_end);
}

static void
step_gzip(struct content_decoder *d)
{
	struct inflate_state *z = &d->gzip;

	if (d->at_boundary) {
		if (!skip_padding(d))
			return;
		isal_inflate_init(z);
		z->crc_flag = ISAL_GZIP;
	}
	z->next_in = d->in + d->in_start;
	z->avail_in = (uint32_t)(d->in_end - d->in_start);
	z->next_out = d->out + d->out_len;
	z->avail_out = (uint32_t)(sizeof(d->out) - d->out_len);
	d->corrupt = isal_inflate(z) < 0;
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = z->block_state == ISAL_BLOCK_FINISH;
}

static void
step_zstd(struct content_decoder *d)
{
	ZSTD_inBuffer in = {d->in, d->in_end, d->in_start};
	ZSTD_outBuffer out = {d->out, sizeof(d->out), d->out_len};
	size_t result;

	if (d->at_boundary && d->in_start == d->in_end)
		return;
	result = ZSTD_decompressStream(d->zstd, &out, &in);
	content_require_memory(d->owner,
	    ZSTD_getErrorCode(result) != ZSTD_error_memory_allocation);
	d->corrupt = ZSTD_isError(result);
	d->at_boundary = result == 0;
	d->in_start = in.pos;
	d->out_len = out.pos;
}

static void
step_xz(struct content_decoder *d)
{
	lzma_stream *z = &d->xz;
	lzma_ret result = LZMA_OK;

	if (d->at_boundary) {
		if (!skip_padding(d))
			return;
		result = lzma_stream_decoder(z, XZ_MEMORY_MAX, 0);
	}
	z->next_in = d->in + d->in_start;
	z->avail_in = d->in_end - d->in_start;
	z->next_out = d->out + d->out_len;
	z->avail_out = sizeof(d->out) - d->out_len;
	if (result == LZMA_OK)
		result = lzma_code(z, LZMA_RUN);
	content_require_memory(d->owner, result != LZMA_MEM_ERROR);
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = result == LZMA_STREAM_END;
	/* LZMA_BUF_ERROR means that the rest of the file is not written yet. */
	d->corrupt =
	    !d->at_boundary && result != LZMA_OK && result != LZMA_BUF_ERROR;
}

static void
step_bzip2(struct content_decoder *d)
{
	bz_stream *z = &d->bzip2;
	int result = BZ_OK;

	if (d->at_boundary) {
		if (!skip_padding(d))
			return;
		(void)BZ2_bzDecompressEnd(z);
		result = BZ2_bzDecompressInit(z, 0, 0);
	}
	z->next_in = (char *)d->in + d->in_start;
	z->avail_in = (unsigned)(d->in_end - d->in_start);
	z->next_out = (char *)d->out + d->out_len;
	z->avail_out = (unsigned)(sizeof(d->out) - d->out_len);
	if (result == BZ_OK)
		result = BZ2_bzDecompress(z);
	content_require_memory(d->owner, result != BZ_MEM_ERROR);
	d->in_start = d->in_end - z->avail_in;
	d->out_len = sizeof(d->out) - z->avail_out;
	d->at_boundary = result == BZ_STREAM_END;
	d->corrupt = !d->at_boundary && result != BZ_OK;
}

/* Decompress more of the file. Return 1, 0 at its end, or -1 with errno. */
static int
decode_more(struct content *c)
{
	struct content_decoder *d = c->decoder;
	size_t kept = MIN(d->out_len, HISTORY);
	ssize_t n = 1;

	memmove(d->out, d->out + d->out_len - kept, kept);
	d->out_offset += (int64_t)(d->out_len - kept);
	d->out_len = kept;
	while (d->out_len == kept && !d->corrupt && n > 0) {
		if (d->in_start == d->in_end) {
			n = fs_read(c->fd, d->in, sizeof(d->in), d->in_offset);
			if (n == -1)
				return (-1);
			d->in_offset += n;
			d->in_start = 0;
			d->in_end = (size_t)n;
		}
		if (c->encoding == ENCODING_GZIP)
			step_gzip(d);
		else if (c->encoding == ENCODING_ZSTD)
			step_zstd(d);
		else if (c->encoding == ENCODING_XZ)
			step_xz(d);
		else
			step_bzip2(d);
	}
	if (d->out_len > kept)
		return (1);
	errno = EBADMSG;
	return (d->at_boundary && !d->corrupt ? 0 : -1);
}

ssize_t
content_decode(struct content *c, uint8_t *data, size_t len, int64_t offset)
{
	struct content_decoder *d;
	size_t done = 0, size;
	int more = 1;

	if (c->decoder != NULL && offset < c->decoder->out_offset)
		content_drop_decoder(c);
	d = content_use_decoder(c);
	if (c->encoding == ENCODING_ZSTD && d->zstd == NULL)
		content_require_memory(c,
		    (d->zstd = ZSTD_createDStream()) != NULL);
	while (done < len && more == 1) {
		int64_t skip = offset + (int64_t)done - d->out_offset;
		size_t n;

		if (skip >= (int64_t)d->out_len) {
			more = decode_more(c);
			continue;
		}
		n = MIN(len - done, d->out_len - (size_t)skip);
		memcpy(data + done, d->out + skip, n);
		done += n;
	}
	size = sizeof(*d) + (size_t)lzma_memusage(&d->xz) +
	    ZSTD_sizeof_DStream(d->zstd) +
	    (c->encoding == ENCODING_BZIP2 ? BZIP2_MEMORY : 0);
	c->decoder_size = MAX(c->decoder_size, size);
	/* A long search for the offset does not count as a pause. */
	d->used = bk_clock_now();
	return (done == 0 && more == -1 ? -1 : (ssize_t)done);
}
