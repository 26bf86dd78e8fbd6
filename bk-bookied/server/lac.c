/* lac.c - handles WRITE_LAC and READ_LAC requests. */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

/* Minimum length of an explicit-LAC packet, which starts with an 8-byte ledger
 * id and an 8-byte LAC (last add confirmed). */
#define PACKET_MIN 16

enum served
write_lac(struct client *c, const struct bk_request *req)
{
	struct store *store = c->server->store;
	uint8_t corrected[BK_LAC_PACKET_MAX];
	struct bk_bytes packet = req->body;
	uint64_t position = 0;
	enum bk_status status;

	/* Check the packet's size, and that it names the same ledger as the
	 * request, because the permission check used the request's ledger
	 * id. */
	if (req->body.len < PACKET_MIN || req->body.len > BK_LAC_PACKET_MAX ||
	    (int64_t)bk_be64_get(req->body.data) != req->ledger_id)
		status = BK_EBADREQ;
	else if (c->rules != NULL &&
	    store_correct_lac(store, c->rules, req->ledger_id, &packet,
		corrected) != BK_OK)
		status = BK_EBADREQ;
	else if ((req->flags & BK_REQ_VOLATILE) != 0)
		status = store_note_lac(store, req->master_key, packet);
	else if (store_readonly(store, NULL))
		status = BK_EREADONLY;
	else
		status =
		    store_write_lac(store, req->master_key, packet, &position);
	if (status == BK_ECANCELED)
		return (SERVED_DEFERRED);
	respond_status(c, req, status, position);
	return (SERVED);
}

/* Respond with the explicit LAC and the last entry, or whichever exists. If
 * both are known to be absent, respond with BK_ENOENTRY. An unreadable entry is
 * never reported as absent. */
static void
read_lac_done(const struct fetch *f, struct store_entry *last)
{
	struct client *c = f->client;
	uint64_t position = response_position(c, &f->req);
	uint8_t packet[BK_LAC_PACKET_MAX];
	struct bk_response resp;

	bk_response_to(&f->req, last->status, &resp);
	resp.lac_body.data = packet;
	resp.lac_body.len =
	    store_explicit_lac(c->server->store, f->req.ledger_id, packet);
	if (resp.lac_body.len > 0)
		resp.present |= BK_RESP_LAC_BODY;
	if (last->status == BK_OK) {
		resp.present |= BK_RESP_BODY;
		resp.body = last->bytes;
	} else if (last->status == BK_ENOLEDGER)
		resp.status = BK_ENOENTRY;
	if (resp.status == BK_ENOENTRY && resp.lac_body.len > 0)
		resp.status = BK_OK;
	respond(c, &resp, position);
	store_entry_release(last);
}

enum served
read_lac(struct client *c, const struct bk_request *req)
{
	struct fetch f = {
	    .client = c,
	    .req = *req,
	    .entry_id = -1,
	    .done = read_lac_done,
	};

	c->server->counts.reads++;
	fetch(&f);
	return (SERVED);
}
