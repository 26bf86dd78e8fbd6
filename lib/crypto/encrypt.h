/*
 * encrypt.h - end-to-end encryption of entries and messages (the --seal
 * option). Bookies and hubs cannot read encrypted data, and readers detect a
 * payload that was modified or moved; bk(7) lists what is not protected.
 * bk-wire(7) specifies the format, whose fields start at these offsets:
 *
 *   0 version (1)   1 key id   5 nonce   29 ciphertext, then a 16-byte tag
 *
 * Version 2 holds a batch of entries. Its header also has the first entry id, the
 * number of entries and the ledger's length, and its ciphertext starts at 45.
 *
 * The cipher is libsodium's XChaCha20-Poly1305. A nonce is a sender id of 16
 * random bytes, chosen once per run, followed by a counter. Nonces are
 * therefore unique, and generating a nonce needs no system call.
 *
 * These functions do no I/O. The caller must have called sodium_init().
 */
#ifndef BK_ENCRYPT_H
#define BK_ENCRYPT_H

#include "base/buf.h"
#include "base/status.h"

#include <stddef.h>
#include <stdint.h>

#define BK_ENCRYPT_OVERHEAD 45 /* Bytes that encryption adds to a payload. */
#define BK_ENCRYPT_BATCH_HEADER 45
#define BK_ENCRYPT_BATCH_OVERHEAD 61 /* The header and the tag. */
/* The largest ledger length that the header of a batch can hold. */
#define BK_ENCRYPT_LENGTH_MAX ((INT64_C(1) << 48) - 1)
#define BK_ENCRYPT_KEY_SIZE 32
#define BK_ENCRYPT_SENDER_SIZE 16
#define BK_KEYRING_MAX 64 /* Maximum number of keys in a key file. */

/* The custom metadata key and value that mark a ledger as encrypted. */
#define BK_ENCRYPT_MARK "bk.seal"
#define BK_ENCRYPT_MARK_VALUE "1"
/* The key that holds, in an imported ledger, the id of the ledger for which the
 * entries were encrypted. */
#define BK_ENCRYPT_LEDGER_KEY "bk.seal.ledger"

struct bk_encrypt_key {
	/* Key id, derived from the secret and stored in each ciphertext. */
	uint32_t id;
	uint8_t secret[BK_ENCRYPT_KEY_SIZE];
};

/* A set of keys, with the nonce state and scratch buffers for using them. */
struct bk_keyring {
	/* keys[0] is used to encrypt; any of the keys can decrypt. */
	struct bk_encrypt_key keys[BK_KEYRING_MAX];
	size_t nkeys;
	uint8_t sender[BK_ENCRYPT_SENDER_SIZE];
	uint64_t number;     /* Counter part of the last nonce. */
	uint32_t missing_id; /* After BK_ENOKEY, the id of the missing key. */
	/* Holds the plaintext or ciphertext that the last encryption or
	 * decryption call returned to its caller. */
	struct bk_buf text;
	struct bk_buf ad;
	/* Called when a key is missing, unless NULL. It may replace the keys,
	 * and then returns true. */
	bool (*reload)(struct bk_keyring *s);
};

/* The current key of a keyring and some of its nonces, for use on any thread. */
struct bk_encryptor {
	struct bk_encrypt_key key;
	uint8_t sender[BK_ENCRYPT_SENDER_SIZE];
	uint64_t number; /* Counter part of the last nonce. */
};

/* The entries of an encrypted batch, and the ledger's length after them. */
struct bk_encrypted_span {
	int64_t first, last, length;
};

/* Initialize a key from its secret, and derive the key id. */
void bk_encrypt_key_init(struct bk_encrypt_key *k,
    const uint8_t secret[BK_ENCRYPT_KEY_SIZE]);

/* Initialize s from the content of a key file. Each line is "bk-seal-1 HEX",
 * the newest key comes first, and "#" starts a comment. Returns 0, or -1 with
 * the reason in *why and the line number in *line (0 if the error concerns the
 * whole file). */
int bk_keyring_init(struct bk_keyring *s, struct bk_bytes file,
    const char **why, unsigned *line);
/* Wipe the keys and free the buffers. */
void bk_keyring_fini(struct bk_keyring *s);

/* Encrypt an entry into out, which must have space for payload.len +
 * BK_ENCRYPT_OVERHEAD bytes. */
void bk_encrypt_entry(struct bk_keyring *s, int64_t ledger_id, int64_t entry_id,
    struct bk_bytes payload, uint8_t *out);
/*
 * Decrypt an entry. On BK_OK, *payload is valid until s is used again. The
 * errors are:
 *
 * - BK_ENOKEY: the key is missing; s->missing_id identifies it.
 * - BK_ESEAL: the data was modified or belongs to another entry.
 * - BK_EBADVERSION: the format version is unknown.
 * - BK_ENOMEM: out of memory.
 */
enum bk_status bk_decrypt_entry(struct bk_keyring *s, int64_t ledger_id,
    int64_t entry_id, struct bk_bytes ciphertext, struct bk_bytes *payload);

/* Prepare `e` for at most `n` encryptions. */
void bk_encryptor_init(struct bk_encryptor *e, struct bk_keyring *s, size_t n);
/* Wipe the key. */
void bk_encryptor_fini(struct bk_encryptor *e);
/* Like bk_encrypt_entry(). */
void bk_encryptor_entry(struct bk_encryptor *e, int64_t ledger_id,
    int64_t entry_id, struct bk_bytes payload, uint8_t *out);
/* Encrypt a batch into out, which must have space for text.len +
 * BK_ENCRYPT_BATCH_OVERHEAD bytes. */
void bk_encryptor_batch(struct bk_encryptor *e, int64_t ledger_id,
    const struct bk_encrypted_span *span, struct bk_bytes text, uint8_t *out);
/* Decode the header of an encrypted batch without authenticating it. Return
 * false if `stored` does not start with such a header. */
bool bk_encrypted_span_get(struct bk_bytes stored,
    struct bk_encrypted_span *span);
/* Decrypt a batch into s->text. The errors are those of bk_decrypt_entry(). */
enum bk_status bk_decrypt_batch(struct bk_keyring *s, int64_t ledger_id,
    struct bk_bytes ciphertext, struct bk_bytes *text);

/*
 * Encrypt or decrypt the body of a message. `headers` holds the message headers
 * as an encoded Hedwig Map; they are authenticated but not encrypted. The
 * result is valid until the keyring `s` is used again. Encryption returns 0, or
 * -1 when out of memory. Decryption returns the same errors as
 * bk_decrypt_entry().
 */
int bk_encrypt_message(struct bk_keyring *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes body, struct bk_bytes *ciphertext);
enum bk_status bk_decrypt_message(struct bk_keyring *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes ciphertext, struct bk_bytes *body);

#endif
