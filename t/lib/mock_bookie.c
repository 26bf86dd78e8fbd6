/* mock_bookie.c - generates the responses of a mock bookie. */
#include "t/lib/mock_bookie.h"

#include "crypto/encrypt.h"

#include <stdlib.h>
#include <sys/param.h>

void
mock_payload(int64_t id, uint8_t out[MOCK_PAYLOAD])
{
	uint64_t x = (uint64_t)id + 1;

	memset(out, 'x', MOCK_PAYLOAD);
	for (size_t i = 0; i < 32; i += 8) {
		x = (x ^ x >> 29) * UINT64_C(0x9e3779b97f4a7c15);
		bk_be64_put(out + i, x);
	}
}

static bool
has(const struct mock *m, int64_t id)
{
	return (id < m->ledger->stored &&
	    (id < m->lacks_from || id >= m->lacks_to) &&
	    (bk_quorum_write_set(&m->ledger->quorum, id) >> m->position & 1) !=
		0);
}

/*
 * Encode an entry in BookKeeper's format. The result is valid until the next
 * call.
 */
static struct bk_bytes
entry_of(const struct mock *m, int64_t ledger_id, int64_t id)
{
	static uint8_t
	    out[BK_ENTRY_OVERHEAD_MAX + MOCK_PAYLOAD + BK_ENCRYPT_OVERHEAD];
	uint8_t plain[MOCK_PAYLOAD],
	    encrypted[MOCK_PAYLOAD + BK_ENCRYPT_OVERHEAD];
	struct bk_bytes payload = {plain, MOCK_PAYLOAD};
	struct bk_entry_header h = {.ledger_id = ledger_id,
	    .entry_id = id,
	    .lac = MIN(id / MOCK_BATCH * MOCK_BATCH - 1, m->ledger->lac),
	    .length = (id + 1) * MOCK_PAYLOAD};
	bool wrong = m->wrong_from != 0 && id >= m->wrong_from;
	size_t n;

	mock_payload(id, plain);
	if (m->ledger->keyring != NULL) {
		bk_encrypt_entry(m->ledger->keyring, ledger_id, id + wrong,
		    payload, encrypted);
		payload = (struct bk_bytes){encrypted, sizeof(encrypted)};
	}
	/*
	 * If `wrong` is set, flip a bit of the payload, as a malicious bookie
	 * might. With a CRC, flip it before the digest is computed, so that the
	 * digest matches. With an HMAC, flip it afterwards, because a bookie
	 * lacks the key to compute a matching digest.
	 */
	plain[0] ^= wrong && m->ledger->digester.type != BK_DIGEST_HMAC;
	n = bk_entry_encode(&m->ledger->digester, &h, payload, out);
	plain[0] ^= wrong && m->ledger->digester.type == BK_DIGEST_HMAC;
	memcpy(out + n, payload.data, payload.len);
	return ((struct bk_bytes){out, n + payload.len});
}

/*
 * Append the batch that starts at entry id `first` to `out`. Return false if
 * the bookie has none of the batch's entries.
 */
static bool
put_batch(struct mock *m, int64_t first, struct bk_buf *out)
{
	enum damage damage =
	    m->damaged / MOCK_BATCH == first / MOCK_BATCH ? m->damage : INTACT;
	int64_t ledger_id = m->ledger->id + (damage == OTHER_LEDGER);
	struct bk_batch_builder b = {0};
	struct bk_batch_entry e;
	size_t start = bk_buf_len(out);

	first += damage == OTHER_IDS ? MOCK_BATCH : 0;
	for (int64_t id = first; id < first + MOCK_BATCH; id++)
		if (has(m, id) &&
		    (bk_batch_entry_parse(entry_of(m, ledger_id, id),
			 MOCK_TIME(id), &e) != 0 ||
			bk_batch_add(&b, &e) != 0))
			abort();
	if (b.header.count == 0)
		return (false);
	if (bk_batch_finish(&b, &m->ledger->zstd, out) != 0)
		abort();
	bk_batch_builder_fini(&b);
	out->data[out->end - 1] ^= damage == CHECKSUM;
	if (damage == HEADER)
		memset(out->data + start, 0xff, BK_BATCH_HEADER);
	out->end -= damage == TRUNCATED;
	m->ledger->batches++;
	return (true);
}

static void
put_batches(struct mock *m, const struct bk_request *req, struct bk_buf *out)
{
	int64_t first = req->entry_id / MOCK_BATCH * MOCK_BATCH;
	int n = 0;

	do {
		(void)put_batch(m, first, out);
		first += MOCK_BATCH;
	} while (first < req->entry_id + req->max_count &&
	    first < m->ledger->stored && ++n != m->max_batches &&
	    (int64_t)bk_buf_len(out) < req->max_size);
}

struct delayed {
	struct mock *m;
	struct sim_origin to;
	struct bk_response resp;
	struct bk_buf body;
};

static void
send_response(void *arg)
{
	struct delayed *d = arg;

	sim_net_respond(d->m->ledger->c->net, &d->to, &d->resp);
	bk_buf_fini(&d->body);
	free(d);
}

void
mock_serve(void *arg, const struct sim_origin *from, struct bk_bytes payload)
{
	static uint8_t packet[BK_LAC_PACKET_MAX];
	struct mock *m = arg;
	struct mock_ledger *l = m->ledger;
	int64_t now = sim_now(l->c->sim);
	struct bk_request req;
	struct delayed *d;

	if (m->silent ||
	    bk_request_decode(payload.data, payload.len, &req) != BK_OK)
		return;
	d = sim_checked(calloc(1, sizeof(*d)));
	d->m = m;
	d->to = *from;
	bk_response_to(&req, BK_OK, &d->resp);
	d->resp.raw_header = (struct bk_bytes){NULL, 0};
	l->requests += req.op == BK_OP_READ;
	if (req.op == BK_OP_READ_LAC) {
		d->resp.present = BK_RESP_LAC_BODY;
		d->resp.lac_body = (struct bk_bytes){packet,
		    bk_lac_encode(&l->digester, req.ledger_id, l->lac, packet)};
	} else if (!has(m, req.entry_id)) {
		d->resp.status = BK_ENOENTRY;
	} else if ((req.flags & BK_REQ_BATCHES) != 0 &&
	    req.entry_id >= m->batches_from) {
		d->resp.present = BK_RESP_BODY | BK_RESP_BATCHES;
		put_batches(m, &req, &d->body);
	} else {
		struct bk_bytes e = entry_of(m, req.ledger_id, req.entry_id);

		d->resp.present = BK_RESP_BODY;
		(void)bk_buf_put(&d->body, e.data, e.len);
	}
	d->resp.body = bk_buf_content(&d->body);
	l->bytes += (int64_t)d->resp.body.len;
	m->busy_until =
	    MAX(m->busy_until, now) + (int64_t)d->resp.body.len * m->byte_time;
	sim_later(l->c->sim, m->busy_until - now, send_response, d);
}
