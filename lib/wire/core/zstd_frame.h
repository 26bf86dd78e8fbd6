/* zstd_frame.h - converts between a block of bytes and one zstd frame. */
#ifndef BK_ZSTD_FRAME_H
#define BK_ZSTD_FRAME_H

#include "base/buf.h"
#include "base/status.h"

/* The working memory of zstd, which is allocated on first use. Zero the struct
 * to initialize it. It can be used again after bk_zstd_fini(). */
struct bk_zstd {
	void *compressor, *dense_compressor;
	void *decompressor;
	/*
	 * Set this before the first use to trade size for speed: compression is
	 * about a quarter faster, and batches are about a third larger.
	 */
	bool fast;
	/* Set this instead to save 15% on batches, for about ten times the work. */
	bool dense;
};
void bk_zstd_fini(struct bk_zstd *z);

/* Compress `body` into `out`, which must have space for body.len bytes. Return the
 * compressed size, or 0 if the caller should use the body uncompressed. */
size_t bk_zstd_compress(struct bk_zstd *z, struct bk_bytes body, uint8_t *out);
/* Like bk_zstd_compress(), but omit the last block, which the caller must append. */
size_t bk_zstd_begin_frame(struct bk_zstd *z, struct bk_bytes body, void *out);
/* Like bk_zstd_compress(), but also try a higher level, and keep the smaller frame. That
 * level starts a new block after `first` bytes, so that two kinds of data each get their
 * own entropy tables. */
size_t bk_zstd_compress_best(struct bk_zstd *z, struct bk_bytes body,
    size_t first, void *out);
/* Decompress an untrusted frame into exactly `size` bytes at `out`. Return BK_OK,
 * BK_ENOMEM, or BK_EDIGEST if the frame is malformed or has another size. */
enum bk_status bk_zstd_decompress(struct bk_zstd *z, struct bk_bytes frame,
    uint8_t *out, size_t size);

#endif
