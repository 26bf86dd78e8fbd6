/*
 * ledger_meta_proto.c - ledger metadata formats 2 and 3. Both hold the same
 * protobuf message: format 2 as text, format 3 in binary after a varint length.
 */
#include "meta/codec/ledger_meta_codec.h"
#include "meta/codec/textproto.h"
#include "meta/ledger.pb-c.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#define NUMBER_OF(name) BK__LEDGER_METADATA_FORMAT__##name

static_assert((int)BK_LEDGER_OPEN == (int)NUMBER_OF(STATE__OPEN) &&
	(int)BK_LEDGER_IN_RECOVERY == (int)NUMBER_OF(STATE__IN_RECOVERY) &&
	(int)BK_LEDGER_CLOSED == (int)NUMBER_OF(STATE__CLOSED) &&
	(int)BK_DIGEST_CRC32 == (int)NUMBER_OF(DIGEST_TYPE__CRC32) &&
	(int)BK_DIGEST_HMAC == (int)NUMBER_OF(DIGEST_TYPE__HMAC) &&
	(int)BK_DIGEST_CRC32C == (int)NUMBER_OF(DIGEST_TYPE__CRC32C) &&
	(int)BK_DIGEST_DUMMY == (int)NUMBER_OF(DIGEST_TYPE__DUMMY),
    "the state and digest enums must match the protobuf schema");

static enum bk_status
bad(const char **why, const char *what)
{
	*why = what;
	return (BK_EBADMETA);
}

/* Copy bytes into a new string. Return BK_EBADMETA if they contain a NUL. */
static enum bk_status
copy_text(const ProtobufCBinaryData *text, char **copy, const char **why)
{
	if (text->len > 0 && memchr(text->data, '\0', text->len) != NULL)
		return (bad(why,
		    "a bookie id or custom metadata key contains a NUL "
		    "byte"));
	*copy = strndup(text->len > 0 ? (char *)text->data : "", text->len);
	return (*copy != NULL ? BK_OK : BK_ENOMEM);
}

static enum bk_status
decode_fragment(const Bk__LedgerMetadataFormat__Segment *from,
    struct bk_ledger_meta *m, const char **why)
{
	size_t n = from->n_ensemblemember;
	enum bk_status status = BK_OK;
	struct bk_fragment *s;

	if (n != (size_t)m->ensemble_size)
		return (bad(why,
		    "the number of bookies in a fragment differs from "
		    "the ensemble size"));
	if ((s = bk_ledger_meta_add_fragment(m, from->firstentryid, n)) == NULL)
		return (BK_ENOMEM);
	for (size_t i = 0; i < n && status == BK_OK; i++)
		status =
		    copy_text(&from->ensemblemember[i], &s->bookies[i], why);
	return (status);
}

static enum bk_status
decode_custom(const Bk__LedgerMetadataFormat__Custom *from,
    struct bk_ledger_meta *m, const char **why)
{
	char *key = NULL;
	enum bk_status status = copy_text(&from->key, &key, why);

	if (status != BK_OK)
		return (status);
	if (bk_ledger_meta_custom(m, key) != NULL)
		status =
		    bad(why, "duplicate key in the ledger's custom metadata");
	else if (m->ncustom == BK_CUSTOM_MAX)
		status = bad(why,
		    "the ledger has more than 256 custom metadata keys");
	else if (bk_ledger_meta_set_custom(m, key, from->value.data,
		     from->value.len) != 0)
		status = BK_ENOMEM;
	free(key);
	return (status);
}

/* Return the ledger's digest type. If the message has no digest type or an
 * unknown type, return CRC32. */
static enum bk_digest_type
digest_of(const Bk__LedgerMetadataFormat *from)
{
	if (!from->has_digesttype)
		return (BK_DIGEST_CRC32);
	switch (from->digesttype) {
	case NUMBER_OF(DIGEST_TYPE__HMAC):
	case NUMBER_OF(DIGEST_TYPE__CRC32C):
	case NUMBER_OF(DIGEST_TYPE__DUMMY):
		return ((enum bk_digest_type)from->digesttype);
	default:
		return (BK_DIGEST_CRC32);
	}
}

static enum bk_status
decode_scalars(const Bk__LedgerMetadataFormat *from, struct bk_ledger_meta *m,
    const char **why)
{
	if (from->ensemblesize < 1 || from->ensemblesize > BK_ENSEMBLE_MAX)
		return (bad(why, "the ensemble size is out of range"));
	if (from->state < NUMBER_OF(STATE__OPEN) ||
	    from->state > NUMBER_OF(STATE__CLOSED))
		return (bad(why,
		    "unknown ledger state: expected OPEN, IN_RECOVERY or "
		    "CLOSED"));
	m->ensemble_size = from->ensemblesize;
	m->write_quorum = from->quorumsize;
	m->ack_quorum =
	    from->has_ackquorumsize ? from->ackquorumsize : from->quorumsize;
	m->state = (enum bk_ledger_state)from->state;
	m->length = from->length;
	m->last_entry = from->lastentryid;
	m->digest = digest_of(from);
	m->has_ctime = from->has_ctime;
	m->ctime_ms = from->ctime;
	m->ctoken = from->ctoken;
	return (BK_OK);
}

static enum bk_status
decode_password(const Bk__LedgerMetadataFormat *from, struct bk_ledger_meta *m,
    const char **why)
{
	m->has_password = from->has_password;
	if (!from->has_password)
		return (BK_OK);
	if (from->password.len > BK_PASSWORD_MAX)
		return (
		    bad(why, "the ledger password is longer than 4096 bytes"));
	if (bk_ledger_meta_set_password(m, from->password.data,
		from->password.len) != 0)
		return (BK_ENOMEM);
	return (BK_OK);
}

static enum bk_status
from_message(const Bk__LedgerMetadataFormat *from, struct bk_ledger_meta *m,
    const char **why)
{
	enum bk_status status = decode_scalars(from, m, why);

	if (status == BK_OK)
		status = decode_password(from, m, why);
	for (size_t i = 0; i < from->n_segment && status == BK_OK; i++)
		status = decode_fragment(from->segment[i], m, why);
	for (size_t i = 0; i < from->n_custommetadata && status == BK_OK; i++)
		status = decode_custom(from->custommetadata[i], m, why);
	return (status);
}

enum bk_status
bk_ledger_meta_v2_decode(struct bk_bytes body, struct bk_ledger_meta *m,
    const char **why)
{
	ProtobufCMessage *message;
	enum bk_status status;

	status = bk_text_decode(body, &bk__ledger_metadata_format__descriptor,
	    &message, why);
	if (status != BK_OK)
		return (status);
	status = from_message((Bk__LedgerMetadataFormat *)message, m, why);
	protobuf_c_message_free_unpacked(message, NULL);
	return (status);
}

enum bk_status
bk_ledger_meta_v3_decode(struct bk_bytes body, struct bk_ledger_meta *m,
    const char **why)
{
	Bk__LedgerMetadataFormat *message;
	enum bk_status status;
	struct bk_cursor r;
	uint64_t len;

	bk_cursor_init(&r, body.data, body.len);
	len = bk_cursor_varint(&r);
	if (r.failed)
		return (bad(why, "the ledger metadata has no length prefix"));
	/* Like Apache's client, accept a length prefix that exceeds the data,
	 * and ignore any bytes after the message. */
	if (len > bk_cursor_left(&r))
		len = bk_cursor_left(&r);
	message = bk__ledger_metadata_format__unpack(NULL, (size_t)len, r.p);
	if (message == NULL)
		return (bad(why,
		    "the ledger metadata is not a valid protobuf message"));
	status = from_message(message, m, why);
	bk__ledger_metadata_format__free_unpacked(message, NULL);
	return (status);
}

/* A protobuf message for encoding. It owns the arrays below, but its strings
 * point into the struct bk_ledger_meta. */
struct borrowed {
	Bk__LedgerMetadataFormat message;
	Bk__LedgerMetadataFormat__Segment *fragments;
	Bk__LedgerMetadataFormat__Segment **segment_list;
	ProtobufCBinaryData *bookies;
	Bk__LedgerMetadataFormat__Custom *custom;
	Bk__LedgerMetadataFormat__Custom **custom_list;
};

static ProtobufCBinaryData
borrow_text(char *text)
{
	return ((ProtobufCBinaryData){strlen(text), (uint8_t *)text});
}

static void
fill_fragment(const struct bk_fragment *from, size_t ensemble,
    ProtobufCBinaryData *bookies, Bk__LedgerMetadataFormat__Segment *to)
{
	bk__ledger_metadata_format__segment__init(to);
	to->firstentryid = from->first_entry;
	to->ensemblemember = bookies;
	to->n_ensemblemember = ensemble;
	for (size_t i = 0; i < ensemble; i++)
		bookies[i] = borrow_text(from->bookies[i]);
}

static void
fill_custom(const struct bk_custom *from, Bk__LedgerMetadataFormat__Custom *to)
{
	bk__ledger_metadata_format__custom__init(to);
	to->has_key = true;
	to->key = borrow_text(from->key);
	to->has_value = true;
	to->value = (ProtobufCBinaryData){from->len, from->value};
}

static void
fill_scalars(const struct bk_ledger_meta *m, Bk__LedgerMetadataFormat *to)
{
	to->quorumsize = m->write_quorum;
	to->ensemblesize = m->ensemble_size;
	to->length = m->length;
	to->has_lastentryid = true;
	to->lastentryid = m->last_entry;
	to->state = (Bk__LedgerMetadataFormat__State)m->state;
	to->has_digesttype = true;
	to->digesttype = (Bk__LedgerMetadataFormat__DigestType)m->digest;
	to->has_password = m->has_password;
	to->password = (ProtobufCBinaryData){m->password_len, m->password};
	to->has_ackquorumsize = true;
	to->ackquorumsize = m->ack_quorum;
	to->has_ctime = m->has_ctime;
	to->ctime = m->ctime_ms;
	to->has_ctoken = m->format == 3;
	to->ctoken = m->ctoken;
}

static void
borrowed_fini(struct borrowed *b)
{
	free(b->fragments);
	free(b->segment_list);
	free(b->bookies);
	free(b->custom);
	free(b->custom_list);
}

/* Allocate the arrays of the protobuf message that will encode `m`. Each array
 * has one spare element, to avoid an allocation of size zero. */
static int
borrowed_init(struct borrowed *b, const struct bk_ledger_meta *m)
{
	size_t fragments = m->nfragments + 1, custom = m->ncustom + 1;

	b->fragments = reallocarray(NULL, fragments, sizeof(*b->fragments));
	b->segment_list = reallocarray(NULL, fragments,
	    sizeof(Bk__LedgerMetadataFormat__Segment *));
	b->bookies = reallocarray(NULL, fragments * (size_t)m->ensemble_size,
	    sizeof(*b->bookies));
	b->custom = reallocarray(NULL, custom, sizeof(*b->custom));
	b->custom_list = reallocarray(NULL, custom,
	    sizeof(Bk__LedgerMetadataFormat__Custom *));
	if (b->fragments != NULL && b->segment_list != NULL &&
	    b->bookies != NULL && b->custom != NULL && b->custom_list != NULL)
		return (0);
	borrowed_fini(b);
	return (-1);
}

static int
to_message(const struct bk_ledger_meta *m, struct borrowed *b)
{
	size_t ensemble = (size_t)m->ensemble_size;

	if (borrowed_init(b, m) != 0)
		return (-1);
	bk__ledger_metadata_format__init(&b->message);
	fill_scalars(m, &b->message);
	for (size_t i = 0; i < m->nfragments; i++) {
		fill_fragment(&m->fragments[i], ensemble,
		    &b->bookies[i * ensemble], &b->fragments[i]);
		b->segment_list[i] = &b->fragments[i];
	}
	b->message.segment = b->segment_list;
	b->message.n_segment = m->nfragments;
	for (size_t i = 0; i < m->ncustom; i++) {
		fill_custom(&m->custom[i], &b->custom[i]);
		b->custom_list[i] = &b->custom[i];
	}
	b->message.custommetadata = b->custom_list;
	b->message.n_custommetadata = m->ncustom;
	return (0);
}

int
bk_ledger_meta_v2_encode(const struct bk_ledger_meta *m, struct bk_buf *out)
{
	struct borrowed b;
	int rc;

	if (to_message(m, &b) != 0)
		return (-1);
	rc = bk_text_encode(&b.message.base, out);
	borrowed_fini(&b);
	return (rc);
}

int
bk_ledger_meta_v3_encode(const struct bk_ledger_meta *m, struct bk_buf *out)
{
	struct borrowed b;
	uint8_t *dest;
	size_t len;
	int rc = -1;

	if (to_message(m, &b) != 0)
		return (-1);
	len = bk__ledger_metadata_format__get_packed_size(&b.message);
	if (bk_buf_put_varint(out, len) == 0 &&
	    (dest = bk_buf_reserve(out, len)) != NULL) {
		bk__ledger_metadata_format__pack(&b.message, dest);
		bk_buf_commit(out, len);
		rc = 0;
	}
	borrowed_fini(&b);
	return (rc);
}
