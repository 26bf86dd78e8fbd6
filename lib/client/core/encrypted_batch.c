/* encrypted_batch.c - encrypts batches of entries, and decrypts their entries. */
#include "client/core/encrypted_batch.h"

#include "client/core/add/packer.h"

#include <sys/param.h>

/* The number of references that are appended to a batch in one call. */
#define REFERENCES 64

int64_t
bk_encrypted_length(const struct bk_encrypted_span *span, int64_t entry_id)
{
	/* A length that grows by the size of a reference takes no space in an
	 * entry batch. */
	return (entry_id == span->last ? span->length :
					 entry_id * BK_ENCRYPT_BATCH_HEADER);
}

/* The functions below encrypt a batch. */

struct output {
	struct bk_plain_batch *b;
	struct bk_pack *packs;
	struct bk_buf encoded; /* An entry with its HMAC digest. */
};

static bool
is_striped(const struct bk_quorum *q)
{
	return (q->write_quorum < q->ensemble_size);
}

/* Add an encrypted entry to the batch of each bookie that must store it. */
static int
put_entry(struct output *o, struct bk_batch_entry e)
{
	const struct bk_quorum *q = &o->b->quorum;
	uint64_t set =
	    is_striped(q) ? bk_quorum_write_set(q, e.header.entry_id) : 1;

	if (bk_batch_entry_digest(&o->b->digester, &e, &o->encoded) != 0)
		return (-1);
	for (; set != 0; set &= set - 1)
		if (bk_batch_add(&o->packs[__builtin_ctzll(set)].builder, &e) !=
		    0)
			return (-1);
	return (0);
}

static int
put_separately(struct output *o, struct bk_bytes text, uint8_t *out)
{
	struct bk_batch_reader r = {0};
	struct bk_zstd z = {0};
	const struct bk_batch_entry *plain;
	int result = bk_batch_open(&r, &z, text) == BK_OK ? 0 : -1;

	while (result == 0 && (plain = bk_batch_next(&r)) != NULL) {
		struct bk_batch_entry e = *plain;

		bk_encryptor_entry(&o->b->encryptor, e.header.ledger_id,
		    e.header.entry_id, e.payload, out);
		e.payload =
		    (struct bk_bytes){out, e.payload.len + BK_ENCRYPT_OVERHEAD};
		e.header.length = bk_length_with_overhead(&e.header);
		result = put_entry(o, e);
	}
	bk_batch_reader_fini(&r);
	bk_zstd_fini(&z);
	return (result);
}

/* Add the carrier and the references. `e` is the batch's last entry. */
static int
put_together(struct output *o, struct bk_batch_entry e, struct bk_bytes text,
    uint8_t *out)
{
	const struct bk_encrypted_span span = {o->b->encoded.first,
	    e.header.entry_id, bk_length_with_overhead(&e.header)};
	bool bulk =
	    !is_striped(&o->b->quorum) && o->b->digester.type != BK_DIGEST_HMAC;
	struct bk_bytes references[REFERENCES];
	int result = 0;

	bk_encryptor_batch(&o->b->encryptor, e.header.ledger_id, &span, text,
	    out);
	for (size_t i = 0; i < REFERENCES; i++)
		references[i] = (struct bk_bytes){out, BK_ENCRYPT_BATCH_HEADER};
	e.payload =
	    (struct bk_bytes){out, text.len + BK_ENCRYPT_BATCH_OVERHEAD};
	for (int64_t id = span.first; id <= span.last && result == 0;) {
		size_t n = (size_t)MIN(span.last - id, REFERENCES);

		if (bulk && id > span.first && n > 0) {
			result = bk_batch_extend(&o->packs[0].builder,
			    references, n, n * BK_ENCRYPT_BATCH_HEADER);
			id += (int64_t)n;
		} else {
			e.header.entry_id = id;
			e.header.length = bk_encrypted_length(&span, id++);
			result = put_entry(o, e);
			e.payload = references[0];
		}
	}
	return (result);
}

/* Return whether the entries fit into a batch if their stored payloads have
 * `bytes` bytes. */
static bool
fits_one_batch(const struct bk_plain_batch *b, size_t bytes)
{
	size_t n = b->encoded.count;

	return (n == 1 ||
	    bytes + n * bk_digest_overhead(&b->digester) <=
		BK_BATCH_PAYLOAD_MAX);
}

int
bk_plain_batch_encrypt(struct bk_plain_batch *b, struct bk_zstd *z,
    struct bk_buf *scratch, struct bk_pack *packs)
{
	struct bk_batch_entry last = b->builder.previous;
	size_t separate = bk_buf_len(&b->builder.payloads) +
	    (size_t)b->builder.header.count * BK_ENCRYPT_OVERHEAD;
	struct output o = {.b = b, .packs = packs};
	struct bk_bytes text;
	size_t together;
	uint8_t *out;
	bool singly;
	int result;

	scratch->start = scratch->end = 0;
	if (bk_batch_finish(&b->builder, z, scratch) != 0)
		return (-1);
	together = bk_buf_len(scratch) + BK_ENCRYPT_BATCH_OVERHEAD;
	if ((out = bk_buf_reserve(scratch, MAX(together, separate))) == NULL)
		return (-1);
	text = bk_buf_content(scratch);
	(void)bk_batch_peek(text, &b->encoded);
	singly = separate <= together ||
	    bk_length_with_overhead(&last.header) > BK_ENCRYPT_LENGTH_MAX;
	if (!fits_one_batch(b,
		singly ? separate :
			 together +
			(size_t)(b->encoded.count - 1) *
			    BK_ENCRYPT_BATCH_HEADER))
		result = bk_buf_put(&b->oversized, text.data, text.len);
	else if (singly)
		result = put_separately(&o, text, out);
	else
		result = put_together(&o, last, text, out);
	bk_buf_fini(&o.encoded);
	return (result);
}

/* The functions below decrypt entries. */

void
bk_decryptor_fini(struct bk_decryptor *d)
{
	bk_buf_fini(&d->plaintext);
	bk_batch_reader_fini(&d->batch);
}

/* Replace the decrypted batch, unless `carrier` fails to authenticate. */
static enum bk_status
open_carrier(struct bk_decryptor *d, struct bk_keyring *keyring,
    struct bk_zstd *z, int64_t ledger_id, struct bk_bytes carrier)
{
	struct bk_buf previous = d->plaintext;
	struct bk_bytes text;
	enum bk_status status =
	    bk_decrypt_batch(keyring, ledger_id, carrier, &text);

	if (status != BK_OK)
		return (status);
	/* Readers share a keyring, so take the plaintext out of it. */
	d->plaintext = keyring->text;
	keyring->text = previous;
	memcpy(d->header, carrier.data, sizeof(d->header));
	status = bk_batch_open(&d->batch, z, text);
	return (status == BK_EDIGEST ? BK_ESEAL : status);
}

enum bk_status
bk_decryptor_open(struct bk_decryptor *d, struct bk_keyring *keyring,
    struct bk_zstd *z, int64_t ledger_id, struct bk_batch_entry *e)
{
	int64_t id = e->header.entry_id;
	const struct bk_batch_entry *plain;
	struct bk_encrypted_span span;
	enum bk_status status;

	if (!bk_encrypted_span_get(e->payload, &span))
		return (bk_decrypt_entry(keyring, ledger_id, id, e->payload,
		    &e->payload));
	if (id == span.first) {
		status = open_carrier(d, keyring, z, ledger_id, e->payload);
		if (status != BK_OK)
			return (status);
	} else if (id < span.first || id > span.last ||
	    e->payload.len != BK_ENCRYPT_BATCH_HEADER) {
		return (BK_ESEAL);
	} else if (!bk_decryptor_has(d, id)) {
		return (BK_ENOENTRY);
	} else if (!bk_decryptor_matches(d, e->payload)) {
		return (BK_ESEAL);
	}
	plain = bk_batch_seek(&d->batch, id);
	if (plain == NULL || plain->header.entry_id != id)
		return (BK_ESEAL);
	e->payload = plain->payload;
	e->time_ms = plain->time_ms;
	e->header.length = bk_length_with_overhead(&plain->header);
	return (BK_OK);
}
