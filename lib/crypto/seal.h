/*
 * seal.h - entries and messages sealed end to end: between who writes and who
 * reads them nobody, neither bookie nor hub, can read one, change it, or pass it
 * off as another (bk-wire(7), "Sealed entries and messages").
 *
 *   0  version 1   1  id of the key   5  nonce   29  text   its end: 16 bytes tag
 *
 * The seal is libsodium's XChaCha20-Poly1305. A nonce is who seals, 16 random
 * bytes drawn for each run, and a number that he counts up: so no two are the
 * same, and none costs a system call.
 *
 * Pure functions; sodium_init() is the caller's.
 */
#ifndef BK_SEAL_H
#define BK_SEAL_H

#include "base/buf.h"
#include "base/status.h"

#include <stddef.h>
#include <stdint.h>

#define BK_SEAL_OVERHEAD 45 /* bytes more than the text */
#define BK_SEAL_SECRET 32
#define BK_SEAL_SENDER 16
#define BK_SEAL_KEYS_MAX 64 /* of a file */

/* What marks a ledger whose entries are sealed, in its custom metadata. */
#define BK_SEAL_MARK "bk.seal"
#define BK_SEAL_MARK_VALUE "1"

struct bk_seal_key {
	uint32_t id; /* made of the secret; names the key in each seal */
	uint8_t secret[BK_SEAL_SECRET];
};

/* Keys, and what it takes to use them. */
struct bk_seal {
	struct bk_seal_key keys[BK_SEAL_KEYS_MAX]; /* the first one seals */
	size_t nkeys;
	uint8_t sender[BK_SEAL_SENDER];
	uint64_t number;    /* of the last seal */
	uint32_t wanted;    /* after ENOKEY: the id of that key */
	struct bk_buf text; /* what was sealed or opened last */
	struct bk_buf place;
};

/* A key from its secret. */
void bk_seal_key_init(struct bk_seal_key *k,
    const uint8_t secret[BK_SEAL_SECRET]);

/* Read a key file: lines "bk-seal-1 HEX" with the secret of each, the newest
 * first; "#" begins a comment. 0, and s is ready for use; or -1 with *why and the
 * line (0: none in particular). */
int bk_seal_init(struct bk_seal *s, struct bk_bytes file, const char **why,
    unsigned *line);
/* Wipe the keys, free the rest. */
void bk_seal_fini(struct bk_seal *s);

/* Seal an entry into out, which has room for payload.len + BK_SEAL_OVERHEAD. */
void bk_seal_entry(struct bk_seal *s, int64_t ledger_id, int64_t entry_id,
    struct bk_bytes payload, uint8_t *out);
/*
 * Open one: BK_OK and its payload, valid until s is used again. ENOKEY: sealed
 * with another key, see wanted; ESEAL: changed, or that of another place;
 * EBADVERSION: sealed in a way that is not known here; ENOMEM.
 */
enum bk_status bk_unseal_entry(struct bk_seal *s, int64_t ledger_id,
    int64_t entry_id, struct bk_bytes sealed, struct bk_bytes *payload);

/* The same for the body of a message. Its headers, an encoded Map, are readable
 * by all but cannot be changed either. sealed is valid until s is used again; 0,
 * or -1 when out of memory. */
int bk_seal_message(struct bk_seal *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes body, struct bk_bytes *sealed);
enum bk_status bk_unseal_message(struct bk_seal *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes sealed, struct bk_bytes *body);

#endif
