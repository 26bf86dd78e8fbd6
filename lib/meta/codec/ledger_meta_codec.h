/*
 * ledger_meta_codec.h - codecs for the part of ledger metadata that follows the
 * version header. Private to ledger_meta*.c. The decoders fill an initialized
 * struct, and ledger_meta_codec.c then validates it for all formats.
 */
#ifndef BK_LEDGER_META_CODEC_H
#define BK_LEDGER_META_CODEC_H

#include "meta/codec/ledger_meta.h"

/* Metadata format 1 has no state field. It marks a ledger as IN_RECOVERY by
 * storing this value as the ledger's last entry id. */
#define BK_META_V1_IN_RECOVERY (-102)

/* The decoders return BK_OK, BK_ENOMEM, or BK_EBADMETA with a message in
 * *why. */
enum bk_status bk_ledger_meta_v1_decode(struct bk_bytes body,
    struct bk_ledger_meta *m, const char **why);
enum bk_status bk_ledger_meta_v2_decode(struct bk_bytes body,
    struct bk_ledger_meta *m, const char **why);
enum bk_status bk_ledger_meta_v3_decode(struct bk_bytes body,
    struct bk_ledger_meta *m, const char **why);

/* The encoders append to out and return 0, or -1 with errno set to ENOMEM. */
int bk_ledger_meta_v1_encode(const struct bk_ledger_meta *m,
    struct bk_buf *out);
int bk_ledger_meta_v2_encode(const struct bk_ledger_meta *m,
    struct bk_buf *out);
int bk_ledger_meta_v3_encode(const struct bk_ledger_meta *m,
    struct bk_buf *out);

/* Append a fragment with n NULL bookie ids for the caller to fill in, without
 * validation. Return NULL when out of memory. */
struct bk_fragment *bk_ledger_meta_add_fragment(struct bk_ledger_meta *m,
    int64_t first_entry, size_t n);

#endif
