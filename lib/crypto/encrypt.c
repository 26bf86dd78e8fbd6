/*
 * encrypt.c - encrypts and decrypts entries and messages. The ledger and entry
 * ids, or the topic, are authenticated as associated data. A ciphertext that is
 * copied to another entry or topic therefore fails to decrypt.
 */
#include "crypto/encrypt.h"

#include <sodium.h>
#include <string.h>

#define VERSION_SINGLE 1
#define VERSION_BATCH 2
#define KEY_AT 1
#define NONCE_AT 5
#define TEXT_AT 29
#define NONCE_SIZE (TEXT_AT - NONCE_AT)
#define TAG_SIZE crypto_aead_xchacha20poly1305_ietf_ABYTES
/* The further fields of a batch. The count has 16 bits and the length 48. */
#define FIRST_AT 29
#define COUNT_AT 37
#define COUNT_SHIFT 48
/* The highest first entry id of a batch. A ledger of the maximum length has fewer
 * entries, and arithmetic on such ids cannot overflow. */
#define FIRST_MAX BK_ENCRYPT_LENGTH_MAX

static_assert(NONCE_SIZE == crypto_aead_xchacha20poly1305_ietf_NPUBBYTES &&
	NONCE_SIZE == BK_ENCRYPT_SENDER_SIZE + 8 &&
	BK_ENCRYPT_KEY_SIZE == crypto_aead_xchacha20poly1305_ietf_KEYBYTES &&
	BK_ENCRYPT_OVERHEAD == TEXT_AT + TAG_SIZE &&
	BK_ENCRYPT_BATCH_OVERHEAD == BK_ENCRYPT_BATCH_HEADER + TAG_SIZE,
    "the field sizes must match the cipher");
/* A reader that knows only version 1 checks the size before the version, and
 * would report a shorter reference as modified. */
static_assert(BK_ENCRYPT_BATCH_HEADER == BK_ENCRYPT_OVERHEAD,
    "a reference must be as long as an empty encrypted entry");

/* The associated data (AD) is authenticated but not encrypted. It starts with
 * "bk.entry" for an entry, "bk.batch" for a batch and "bk.topic" for a message,
 * so that one kind is never accepted as another. */

#define ENTRY_AD_SIZE 24
#define BATCH_AD_SIZE (16 + BK_ENCRYPT_BATCH_HEADER - FIRST_AT)

static void
batch_ad(uint8_t ad[BATCH_AD_SIZE], int64_t ledger_id, const uint8_t *header)
{
	memcpy(ad, "bk.batch", 8);
	bk_be64_put(ad + 8, (uint64_t)ledger_id);
	memcpy(ad + 16, header + FIRST_AT, BK_ENCRYPT_BATCH_HEADER - FIRST_AT);
}

static void
entry_ad(uint8_t ad[ENTRY_AD_SIZE], int64_t ledger_id, int64_t entry_id)
{
	memcpy(ad, "bk.entry", 8);
	bk_be64_put(ad + 8, (uint64_t)ledger_id);
	bk_be64_put(ad + 16, (uint64_t)entry_id);
}

static int
message_ad(struct bk_buf *ad, struct bk_bytes topic, struct bk_bytes headers)
{
	ad->start = ad->end = 0;
	if (bk_buf_put(ad, "bk.topic", 8) == -1 ||
	    bk_buf_put_u16(ad, (uint16_t)topic.len) == -1 ||
	    bk_buf_put(ad, topic.data, topic.len) == -1 ||
	    bk_buf_put(ad, headers.data, headers.len) == -1)
		return (-1);
	return (0);
}

/* The functions below encrypt and decrypt data. */

void
bk_encryptor_init(struct bk_encryptor *e, struct bk_keyring *s, size_t n)
{
	e->key = s->keys[0];
	memcpy(e->sender, s->sender, sizeof(e->sender));
	e->number = s->number;
	s->number += n;
}

void
bk_encryptor_fini(struct bk_encryptor *e)
{
	sodium_memzero(e, sizeof(*e));
}

static size_t
header_size(uint8_t version)
{
	return (version == VERSION_BATCH ? BK_ENCRYPT_BATCH_HEADER : TEXT_AT);
}

static void
encrypt_data(struct bk_encryptor *e, uint8_t version, struct bk_bytes ad,
    struct bk_bytes text, uint8_t *out)
{
	out[0] = version;
	bk_be32_put(out + KEY_AT, e->key.id);
	memcpy(out + NONCE_AT, e->sender, BK_ENCRYPT_SENDER_SIZE);
	bk_be64_put(out + NONCE_AT + BK_ENCRYPT_SENDER_SIZE, ++e->number);
	(void)crypto_aead_xchacha20poly1305_ietf_encrypt(out +
		header_size(version),
	    NULL, text.data, text.len, ad.data, ad.len, NULL, out + NONCE_AT,
	    e->key.secret);
}

/* Decrypt data with the key whose id it carries. Key ids have only 32 bits and
 * can collide, so try every key that has this id. */
static enum bk_status
try_keys(struct bk_keyring *s, uint8_t version, struct bk_bytes ad,
    struct bk_bytes ciphertext, struct bk_bytes *text)
{
	size_t header = header_size(version);
	enum bk_status status = BK_ENOKEY;
	uint32_t id;
	uint8_t *out;

	if (ciphertext.len < header + TAG_SIZE)
		return (BK_ESEAL);
	if (ciphertext.data[0] != version)
		return (ciphertext.data[0] == VERSION_BATCH ? BK_ESEAL :
							      BK_EBADVERSION);
	s->text.start = s->text.end = 0;
	if ((out = bk_buf_reserve(&s->text, ciphertext.len)) == NULL)
		return (BK_ENOMEM);
	id = bk_be32_get(ciphertext.data + KEY_AT);
	for (size_t i = 0; i < s->nkeys; i++) {
		if (s->keys[i].id != id)
			continue;
		if (crypto_aead_xchacha20poly1305_ietf_decrypt(out, NULL, NULL,
			ciphertext.data + header, ciphertext.len - header,
			ad.data, ad.len, ciphertext.data + NONCE_AT,
			s->keys[i].secret) == 0) {
			*text = (struct bk_bytes){out,
			    ciphertext.len - header - TAG_SIZE};
			return (BK_OK);
		}
		status = BK_ESEAL;
	}
	s->missing_id = id;
	return (status);
}

static enum bk_status
decrypt_data(struct bk_keyring *s, uint8_t version, struct bk_bytes ad,
    struct bk_bytes ciphertext, struct bk_bytes *text)
{
	enum bk_status status = try_keys(s, version, ad, ciphertext, text);

	if (status == BK_ENOKEY && s->reload != NULL && s->reload(s))
		status = try_keys(s, version, ad, ciphertext, text);
	return (status);
}

void
bk_encryptor_entry(struct bk_encryptor *e, int64_t ledger_id, int64_t entry_id,
    struct bk_bytes payload, uint8_t *out)
{
	uint8_t ad[ENTRY_AD_SIZE];

	entry_ad(ad, ledger_id, entry_id);
	encrypt_data(e, VERSION_SINGLE, (struct bk_bytes){ad, sizeof(ad)},
	    payload, out);
}

void
bk_encrypt_entry(struct bk_keyring *s, int64_t ledger_id, int64_t entry_id,
    struct bk_bytes payload, uint8_t *out)
{
	struct bk_encryptor e;

	bk_encryptor_init(&e, s, 1);
	bk_encryptor_entry(&e, ledger_id, entry_id, payload, out);
	bk_encryptor_fini(&e);
}

enum bk_status
bk_decrypt_entry(struct bk_keyring *s, int64_t ledger_id, int64_t entry_id,
    struct bk_bytes ciphertext, struct bk_bytes *payload)
{
	uint8_t ad[ENTRY_AD_SIZE];

	entry_ad(ad, ledger_id, entry_id);
	return (decrypt_data(s, VERSION_SINGLE,
	    (struct bk_bytes){ad, sizeof(ad)}, ciphertext, payload));
}

void
bk_encryptor_batch(struct bk_encryptor *e, int64_t ledger_id,
    const struct bk_encrypted_span *span, struct bk_bytes text, uint8_t *out)
{
	uint64_t count = (uint64_t)(span->last - span->first + 1);
	uint8_t ad[BATCH_AD_SIZE];

	bk_be64_put(out + FIRST_AT, (uint64_t)span->first);
	bk_be64_put(out + COUNT_AT,
	    count << COUNT_SHIFT | (uint64_t)span->length);
	batch_ad(ad, ledger_id, out);
	encrypt_data(e, VERSION_BATCH, (struct bk_bytes){ad, sizeof(ad)}, text,
	    out);
}

bool
bk_encrypted_span_get(struct bk_bytes stored, struct bk_encrypted_span *span)
{
	uint64_t word;

	if (stored.len < BK_ENCRYPT_BATCH_HEADER ||
	    stored.data[0] != VERSION_BATCH ||
	    bk_be64_get(stored.data + FIRST_AT) > FIRST_MAX)
		return (false);
	word = bk_be64_get(stored.data + COUNT_AT);
	span->first = (int64_t)bk_be64_get(stored.data + FIRST_AT);
	span->last = span->first + (int64_t)(word >> COUNT_SHIFT) - 1;
	span->length = (int64_t)(word & BK_ENCRYPT_LENGTH_MAX);
	return (span->last >= span->first);
}

enum bk_status
bk_decrypt_batch(struct bk_keyring *s, int64_t ledger_id,
    struct bk_bytes ciphertext, struct bk_bytes *text)
{
	uint8_t ad[BATCH_AD_SIZE];

	if (ciphertext.len < BK_ENCRYPT_BATCH_HEADER)
		return (BK_ESEAL);
	batch_ad(ad, ledger_id, ciphertext.data);
	return (decrypt_data(s, VERSION_BATCH,
	    (struct bk_bytes){ad, sizeof(ad)}, ciphertext, text));
}

int
bk_encrypt_message(struct bk_keyring *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes body, struct bk_bytes *ciphertext)
{
	size_t len = body.len + BK_ENCRYPT_OVERHEAD;
	struct bk_encryptor e;
	uint8_t *out;

	s->text.start = s->text.end = 0;
	if (message_ad(&s->ad, topic, headers) == -1 ||
	    (out = bk_buf_reserve(&s->text, len)) == NULL)
		return (-1);
	bk_encryptor_init(&e, s, 1);
	encrypt_data(&e, VERSION_SINGLE, bk_buf_content(&s->ad), body, out);
	bk_encryptor_fini(&e);
	*ciphertext = (struct bk_bytes){out, len};
	return (0);
}

enum bk_status
bk_decrypt_message(struct bk_keyring *s, struct bk_bytes topic,
    struct bk_bytes headers, struct bk_bytes ciphertext, struct bk_bytes *body)
{
	if (message_ad(&s->ad, topic, headers) == -1)
		return (BK_ENOMEM);
	return (decrypt_data(s, VERSION_SINGLE, bk_buf_content(&s->ad),
	    ciphertext, body));
}
