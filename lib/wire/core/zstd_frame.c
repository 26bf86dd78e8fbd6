/* zstd_frame.c - calls libzstd for entry batches and for the frames of hubs. */
#include "wire/core/zstd_frame.h"

#include <zstd.h>

/*
 * A body is compressed only if that saves at least 1/SAVING_DIVISOR of
 * its size. A smaller saving is not worth the cost of decompression.
 */
#define SAVING_DIVISOR 16
/* On log lines, each higher level doubles the work for less than 1% of the size. */
#define DENSE_LEVEL 10

void
bk_zstd_fini(struct bk_zstd *z)
{
	ZSTD_freeCCtx(z->compressor);
	ZSTD_freeCCtx(z->dense_compressor);
	ZSTD_freeDCtx(z->decompressor);
	*z = (struct bk_zstd){0};
}

/*
 * Create a compressor for the fastest of zstd's regular levels or, if z->fast is
 * true, for level -1, which omits the entropy coding of literals. The other
 * settings suit log lines, which consist of a few long, recurring strings
 * between short random fields. With a long minimum match and a small hash
 * table, such data compresses both better and faster.
 */
static ZSTD_CCtx *
compressor_new(const struct bk_zstd *z)
{
	ZSTD_CCtx *c = ZSTD_createCCtx();

	if (c == NULL)
		return (NULL);
	(void)ZSTD_CCtx_setParameter(c, ZSTD_c_compressionLevel,
	    z->fast ? -1 : 1);
	(void)ZSTD_CCtx_setParameter(c, ZSTD_c_minMatch, 7);
	(void)ZSTD_CCtx_setParameter(c, ZSTD_c_hashLog, z->fast ? 10 : 11);
	return (c);
}

/* Prepare z->compressor for a new frame. Return false if memory runs out. */
static bool
reset_compressor(struct bk_zstd *z)
{
	if (z->compressor == NULL &&
	    (z->compressor = compressor_new(z)) == NULL)
		return (false);
	(void)ZSTD_CCtx_reset(z->compressor, ZSTD_reset_session_only);
	return (true);
}

size_t
bk_zstd_compress(struct bk_zstd *z, struct bk_bytes body, uint8_t *out)
{
	size_t size;

	if (!reset_compressor(z))
		return (0);
	size = ZSTD_compress2(z->compressor, out,
	    body.len - body.len / SAVING_DIVISOR, body.data, body.len);
	return (ZSTD_isError(size) ? 0 : size);
}

size_t
bk_zstd_begin_frame(struct bk_zstd *z, struct bk_bytes body, void *out)
{
	ZSTD_outBuffer to = {out, body.len - body.len / SAVING_DIVISOR, 0};
	ZSTD_inBuffer from = {body.data, body.len, 0};

	if (!reset_compressor(z))
		return (0);
	return (
	    ZSTD_compressStream2(z->compressor, &to, &from, ZSTD_e_flush) == 0 ?
		to.pos :
		0);
}

static size_t
compress_densely(struct bk_zstd *z, struct bk_bytes body, size_t first,
    void *out)
{
	ZSTD_outBuffer to = {out, body.len - body.len / SAVING_DIVISOR, 0};
	ZSTD_inBuffer from = {body.data, first, 0};
	ZSTD_CCtx *c = z->dense_compressor;

	if (c == NULL && (c = z->dense_compressor = ZSTD_createCCtx()) == NULL)
		return (0);
	(void)ZSTD_CCtx_reset(c, ZSTD_reset_session_only);
	(void)ZSTD_CCtx_setParameter(c, ZSTD_c_compressionLevel, DENSE_LEVEL);
	(void)ZSTD_CCtx_setParameter(c, ZSTD_c_minMatch, 6);
	(void)ZSTD_CCtx_setPledgedSrcSize(c, body.len);
	if (ZSTD_compressStream2(c, &to, &from, ZSTD_e_flush) != 0)
		return (0);
	from.size = body.len;
	return (
	    ZSTD_compressStream2(c, &to, &from, ZSTD_e_end) == 0 ? to.pos : 0);
}

/* For lines that differ only in a counter, the dense level needs up to half as much space
 * again as the usual one. */
size_t
bk_zstd_compress_best(struct bk_zstd *z, struct bk_bytes body, size_t first,
    void *out)
{
	size_t usual = bk_zstd_compress(z, body, out);
	size_t dense = compress_densely(z, body, first, out);
	bool usual_is_better = usual > 0 && (dense == 0 || usual < dense);

	return (usual_is_better ? bk_zstd_compress(z, body, out) : dense);
}

enum bk_status
bk_zstd_decompress(struct bk_zstd *z, struct bk_bytes frame, uint8_t *out,
    size_t size)
{
	if (z->decompressor == NULL)
		z->decompressor = ZSTD_createDCtx();
	if (z->decompressor == NULL)
		return (BK_ENOMEM);
	/* libzstd also decodes the formats of its early versions, with separate
	 * code and memory, so accept only the standard format. */
	if (frame.len < 4 ||
	    __builtin_bswap32(bk_be32_get(frame.data)) != ZSTD_MAGICNUMBER ||
	    ZSTD_findFrameCompressedSize(frame.data, frame.len) != frame.len ||
	    ZSTD_decompressDCtx(z->decompressor, out, size, frame.data,
		frame.len) != size)
		return (BK_EDIGEST);
	return (BK_OK);
}
