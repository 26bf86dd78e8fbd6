/*
 * encrypted_batch.h - consecutive entries that are compressed together and then
 * encrypted once. bk-wire(7) describes the format.
 *
 * The plaintext is an ordinary entry batch. The first entry, the "carrier",
 * stores the ciphertext with its header. Each further entry is a "reference": a
 * copy of that header, which compresses to nothing. Bookies and repair see
 * ordinary entries. A ledger has no gaps, so wherever it ends, the carriers of
 * all its references are part of it.
 *
 * The length of an encrypted ledger counts each entry as its plaintext plus
 * BK_ENCRYPT_OVERHEAD. The header of a batch's last entry has that length. The
 * other entries hide their sizes, and have a length that is impossibly small;
 * see bk_lost_length_is_unknown().
 */
#ifndef BK_ENCRYPTED_BATCH_H
#define BK_ENCRYPTED_BATCH_H

#include "crypto/encrypt.h"
#include "quorum/quorum.h"
#include "wire/bookie/batch.h"

struct bk_pack;

/* Entries that await encryption, with all that a worker thread needs for it. */
struct bk_plain_batch {
	/* The entries, with one LAC and one time. Their ledger lengths count
	 * only plaintext. */
	struct bk_batch_builder builder;
	struct bk_encryptor encryptor;
	struct bk_digester digester;
	struct bk_quorum quorum;
	/* bk_plain_batch_encrypt() sets the remaining fields. If the entries
	 * compressed too little to fit into one stored batch, `oversized` holds
	 * them as an unencrypted batch. */
	struct bk_batch_header encoded;
	struct bk_buf oversized;
};

/* The stored entries of a batch exceed its plaintext by at most this much, plus
 * bk_encrypted_entry_overhead() for each entry. */
#define BK_ENCRYPTED_BATCH_OVERHEAD 256

/* Return the bytes that a batch stores with each payload for its digest. */
static inline size_t
bk_digest_overhead(const struct bk_digester *d)
{
	return (d->type == BK_DIGEST_HMAC ? sizeof(int64_t) + d->size : 0);
}

static inline size_t
bk_encrypted_entry_overhead(const struct bk_digester *d)
{
	/* An entry's size takes up to three bytes in the plaintext. */
	return (BK_ENCRYPT_OVERHEAD + 3 + bk_digest_overhead(d));
}

/* Return the ledger length for an entry whose header counts only plaintext. */
static inline int64_t
bk_length_with_overhead(const struct bk_entry_header *h)
{
	return ((int64_t)((uint64_t)h->length +
	    ((uint64_t)h->entry_id + 1) * BK_ENCRYPT_OVERHEAD));
}

/* Return the ledger length in the header of an entry of an encrypted batch. */
int64_t bk_encrypted_length(const struct bk_encrypted_span *span,
    int64_t entry_id);

/* Compress the entries unless `z` is NULL, encrypt them, and move them to the
 * builders of `packs`: the only one, or one for each bookie of a striped
 * ensemble. Entries are encrypted one by one if that takes less space. Return 0,
 * or -1 if out of memory. */
int bk_plain_batch_encrypt(struct bk_plain_batch *b, struct bk_zstd *z,
    struct bk_buf *scratch, struct bk_pack *packs);

/* The batch that was decrypted last. Zero the struct to initialize it. */
struct bk_decryptor {
	uint8_t header[BK_ENCRYPT_BATCH_HEADER];
	struct bk_buf plaintext;
	struct bk_batch_reader batch;
};
/* Forget the batch. The struct can be used again. */
void bk_decryptor_fini(struct bk_decryptor *d);

static inline bool
bk_decryptor_has(const struct bk_decryptor *d, int64_t entry_id)
{
	const struct bk_batch_header *h = &d->batch.header;

	return (h->count > 0 && h->first <= entry_id && entry_id <= h->last);
}

/* Return whether a stored payload is a reference to the decrypted batch. */
static inline bool
bk_decryptor_matches(const struct bk_decryptor *d, struct bk_bytes stored)
{
	const size_t size = sizeof(d->header);

	/* Compilers inline comparisons of 16 bytes, but not of the whole. */
	return (stored.len == size && memcmp(stored.data, d->header, 16) == 0 &&
	    memcmp(stored.data + 16, d->header + 16, 16) == 0 &&
	    memcmp(stored.data + size - 16, d->header + size - 16, 16) == 0);
}

/*
 * Decrypt an entry of any format that was encrypted for `ledger_id`. Replace its
 * payload and, if it is part of a batch, its ledger length and its time, which
 * the batch authenticates. The payload is valid until `d` or `keyring` is used
 * again. The errors are those of
 * bk_decrypt_entry(), and BK_ENOENTRY if the entry is a reference and its
 * carrier has to be decrypted first.
 */
enum bk_status bk_decryptor_open(struct bk_decryptor *d,
    struct bk_keyring *keyring, struct bk_zstd *z, int64_t ledger_id,
    struct bk_batch_entry *e);

#endif
