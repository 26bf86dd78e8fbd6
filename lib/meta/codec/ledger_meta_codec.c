/*
 * ledger_meta_codec.c - the version header and the validation that all formats
 * of ledger metadata share.
 */
#include "meta/codec/ledger_meta_codec.h"

#include "meta/codec/read_back.h"

#include <errno.h>
#include <string.h>

#define HEADER "BookieMetadataFormatVersion\t"
#define HEADER_LEN (sizeof(HEADER) - 1)
#define VERSION_DIGITS_MAX 9

/* Split encoded ledger metadata into the format version and the body. Return -1
 * if the version header is malformed. */
static int
split_header(struct bk_bytes data, int *version, struct bk_bytes *body)
{
	const uint8_t *p, *end;
	int digits = 0;

	if (data.len < HEADER_LEN || memcmp(data.data, HEADER, HEADER_LEN) != 0)
		return (-1);
	p = data.data + HEADER_LEN;
	end = data.data + data.len;
	*version = 0;
	for (; p < end && *p >= '0' && *p <= '9'; p++) {
		if (++digits > VERSION_DIGITS_MAX)
			return (-1);
		*version = *version * 10 + (*p - '0');
	}
	if (digits == 0 || p == end || *p != '\n')
		return (-1);
	p++;
	*body = (struct bk_bytes){p, (size_t)(end - p)};
	return (0);
}

/* Set the last entry id to -1 and the length to 0 unless the ledger is closed.
 * These fields have a meaning only in a closed ledger. */
static void
clear_end_unless_closed(struct bk_ledger_meta *m)
{
	if (m->state != BK_LEDGER_CLOSED) {
		m->last_entry = -1;
		m->length = 0;
	}
}

static const char *
validate_fragments(const struct bk_ledger_meta *m)
{
	int64_t before = -1;

	if (m->nfragments == 0)
		return ("the ledger metadata lists no fragments");
	for (size_t i = 0; i < m->nfragments; i++) {
		if (m->fragments[i].first_entry <= before)
			return ("the fragments of the ledger are not in "
				"ascending order");
		if ((before = m->fragments[i].first_entry) > BK_ENTRY_ID_MAX)
			return (
			    "the first entry id of a fragment is out of range");
		for (int32_t j = 0; j < m->ensemble_size; j++)
			if (!bk_bookie_id_valid(m->fragments[i].bookies[j]))
				return (
				    "an ensemble contains an invalid bookie "
				    "id");
	}
	return (NULL);
}

/* Return the reason why m is invalid, or NULL. The decoders have already
 * checked the number of bookies in each fragment. */
static const char *
validate(const struct bk_ledger_meta *m)
{
	if (m->ensemble_size > BK_ENSEMBLE_MAX)
		return ("the ensemble has more than 64 bookies");
	if (m->ack_quorum < 1 || m->write_quorum < m->ack_quorum ||
	    m->ensemble_size < m->write_quorum)
		return ("invalid quorums: expected ensemble size >= write "
			"quorum >= ack quorum >= 1");
	if (m->last_entry < -1 || m->last_entry > BK_ENTRY_ID_MAX ||
	    m->length < 0)
		return ("the last entry id or the length of the ledger is "
			"out of range");
	return (validate_fragments(m));
}

static enum bk_status
decode_body(int version, struct bk_bytes body, struct bk_ledger_meta *m,
    const char **why)
{
	switch (version) {
	case 1:
		return (bk_ledger_meta_v1_decode(body, m, why));
	case 2:
		return (bk_ledger_meta_v2_decode(body, m, why));
	case 3:
		return (bk_ledger_meta_v3_decode(body, m, why));
	default:
		*why = "unknown ledger metadata format version: expected 1, "
		       "2 or 3";
		return (BK_EBADMETA);
	}
}

enum bk_status
bk_ledger_meta_decode(struct bk_bytes data, struct bk_ledger_meta *m,
    const char **why)
{
	const char *fault = NULL;
	struct bk_bytes body;
	enum bk_status status;
	int version;

	bk_ledger_meta_init(m);
	if (split_header(data, &version, &body) != 0) {
		fault = "the ledger metadata does not start with a format "
			"version header";
		status = BK_EBADMETA;
	} else {
		m->format = version;
		status = decode_body(version, body, m, &fault);
	}
	if (status == BK_OK) {
		clear_end_unless_closed(m);
		fault = validate(m);
		if (fault != NULL)
			status = BK_EBADMETA;
	}
	if (status != BK_OK)
		bk_ledger_meta_fini(m);
	if (why != NULL)
		*why = fault;
	return (status);
}

static int
encode_body(const struct bk_ledger_meta *m, struct bk_buf *out)
{
	switch (m->format) {
	case 1:
		return (bk_ledger_meta_v1_encode(m, out));
	case 2:
		return (bk_ledger_meta_v2_encode(m, out));
	case 3:
		return (bk_ledger_meta_v3_encode(m, out));
	default:
		errno = EINVAL;
		return (-1);
	}
}

static enum bk_status
try_decode(struct bk_bytes data)
{
	struct bk_ledger_meta m;
	enum bk_status status = bk_ledger_meta_decode(data, &m, NULL);

	bk_ledger_meta_fini(&m);
	return (status);
}

int
bk_ledger_meta_encode(const struct bk_ledger_meta *m, struct bk_buf *out)
{
	size_t before = bk_buf_len(out);
	int rc = bk_buf_printf(out, HEADER "%d\n", m->format);

	if (rc == 0)
		rc = encode_body(m, out);
	return (bk_read_back(out, before, rc, try_decode));
}
