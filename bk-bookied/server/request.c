/*
 * request.c - checks permissions and dispatches requests by operation. The
 * simplest operations are implemented here.
 */
#include "bk-bookied/server/request.h"
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/permission.h"

#include <assert.h>
#include <string.h>

/* The most padding that a response to BOOKIE_INFO returns. */
#define PADDING_MAX 65536

static const char auth_disabled[] = "AuthDisabledPlugin";

/* Handle BK_OP_FORCE: respond once all earlier changes to the ledger are
 * durable. */
static enum served
force_ledger(struct client *c, const struct bk_request *req)
{
	uint64_t position = store_force(c->server->store, req->ledger_id);

	respond_status(c, req, BK_OK, position);
	return (SERVED);
}

static enum served
bookie_info(struct client *c, const struct bk_request *req)
{
	struct bk_response resp;

	bk_response_to(req, BK_OK, &resp);
	if (store_space(c->server->store, &resp.total_space,
		&resp.free_space) == -1)
		resp.status = BK_EIO;
	else if (req->requested_info & BK_INFO_TOTAL)
		resp.present |= BK_RESP_TOTAL;
	if (resp.status == BK_OK && (req->requested_info & BK_INFO_FREE))
		resp.present |= BK_RESP_FREE;
	if (resp.status == BK_OK && (req->requested_info & BK_INFO_REPAIR)) {
		resp.spare_space = store_repair_space(c->server->store, true);
		resp.refill_space = store_repair_space(c->server->store, false);
		resp.present |= BK_RESP_REPAIR;
	}
	if (req->requested_info & BK_INFO_RESERVED)
		resp.reserved_space = store_reserved_space(c->server->store);
	if (req->requested_info & BK_INFO_TIMES)
		store_disk_times(c->server->store, &resp.sync_ns,
		    &resp.read_ns);
	if (req->body.len > 0 && req->body.len <= PADDING_MAX) {
		resp.body = req->body;
		resp.present |= BK_RESP_BODY;
	} else if ((req->requested_info & BK_INFO_STATE) &&
	    c->server->describe != NULL &&
	    bk_server_conn_has_right(&c->peer, BK_MAY_MONITOR, req->name)) {
		resp.body =
		    bk_text_bytes(c->server->describe(c->server->describe_arg));
		resp.present |= BK_RESP_BODY;
	}
	respond(c, &resp, 0);
	return (SERVED);
}

/* Accept every AUTH request, as Apache's bookie does without an auth plugin. */
static enum served
authenticate(struct client *c, const struct bk_request *req)
{
	struct bk_response resp;

	bk_response_to(req, BK_OK, &resp);
	resp.auth_plugin.data = (const uint8_t *)auth_disabled;
	resp.auth_plugin.len = strlen(auth_disabled);
	resp.auth_payload = (struct bk_bytes){NULL, 0};
	respond(c, &resp, 0);
	return (SERVED);
}

static enum served
refuse_tls(struct client *c, const struct bk_request *req)
{
	respond_status(c, req, BK_EBADREQ, 0);
	return (SERVED);
}

/* Handle an unsupported operation by closing the connection. The protocol
 * defines no response message for such an operation. */
static enum served
unsupported(struct client *c, const struct bk_request *req)
{
	(void)c;
	(void)req;
	return (SERVED_BROKEN);
}

/* Flags that describe an operation. */
enum {
	OF_LEDGER = 1, /* The request names a ledger. */
	/* The response may hold entries and so be large. Such a request is
	 * refused while the server is overloaded. */
	FOR_ENTRIES = 2,
	FOR_WRITERS = 4, /* The peer needs permission to add. */
	FOR_READERS = 8, /* The peer needs permission to read. */
};

static const struct operation {
	enum served (*serve)(struct client *c, const struct bk_request *req);
	unsigned flags;
} operations[] = {
    [BK_OP_ADD] = {add_entry, OF_LEDGER | FOR_WRITERS},
    [BK_OP_READ] = {read_entry, OF_LEDGER | FOR_ENTRIES | FOR_READERS},
    [BK_OP_BATCH_READ] = {batch_read, OF_LEDGER | FOR_ENTRIES | FOR_READERS},
    [BK_OP_AUTH] = {authenticate, 0},
    [BK_OP_WRITE_LAC] = {write_lac, OF_LEDGER | FOR_WRITERS},
    [BK_OP_READ_LAC] = {read_lac, OF_LEDGER | FOR_ENTRIES | FOR_READERS},
    [BK_OP_BOOKIE_INFO] = {bookie_info, 0},
    [BK_OP_START_TLS] = {refuse_tls, 0},
    [BK_OP_FORCE] = {force_ledger, OF_LEDGER | FOR_WRITERS},
    [BK_OP_LIST] = {list_entries, OF_LEDGER | FOR_ENTRIES | FOR_READERS},
    [BK_OP_ADD_BATCH] = {add_entry, OF_LEDGER | FOR_WRITERS},
    [BK_OP_UNSUPPORTED] = {unsupported, 0},
};

/* Set c->rules if the peer may only append. With another master key, it could lock the
 * servers out of the ledger at a bookie that does not have it yet. */
static enum bk_status
find_append_rules(struct client *c, const struct bk_request *req)
{
	enum bk_status status;

	if (req->op == BK_OP_FORCE || !bk_server_conn_is_append_only(&c->peer))
		return (BK_OK);
	status = ledger_rules(c->server->names, req->ledger_id,
	    client_arrival(c), &c->rules);
	if (status == BK_OK &&
	    !bk_bytes_equal(req->master_key,
		(struct bk_bytes){c->rules->master_key, BK_KEY_SIZE}))
		return (BK_EUA);
	return (status);
}

/* Check the peer's permissions. Fencing stops a ledger's writer, so a fencing
 * request needs permission to add entries. */
static enum bk_status
check_permission(struct client *c, const struct bk_request *req,
    const struct operation *op, struct refusal *why)
{
	bool writes =
	    (op->flags & FOR_WRITERS) != 0 || (req->flags & BK_REQ_FENCE) != 0;
	unsigned rights = writes ? BK_RIGHT_BIT(BK_MAY_ADD) : 0;
	enum bk_status status;

	/* The client chooses the name in a query, so a query must do nothing else. */
	assert(req->intent == BK_INTENT_NONE || req->op == BK_OP_BOOKIE_INFO);
	if (req->intent != BK_INTENT_NONE)
		return (permission_for_intent(c, req, why));
	if ((op->flags & FOR_READERS) != 0)
		rights |= BK_RIGHT_BIT(BK_MAY_READ);
	status = permission_for_ledger(c, rights, req->ledger_id, why);
	c->rules = NULL;
	if (status == BK_OK && writes &&
	    (status = find_append_rules(c, req)) == BK_EUA)
		why->rights = BK_RIGHT_BIT(BK_MAY_ADMIN);
	/* The writer has lost a ledger that was deleted. */
	if (status == BK_ENOLEDGER && (op->flags & FOR_WRITERS) != 0)
		return (BK_EFENCED);
	return (status);
}

static enum served
reject(struct client *c, const struct bk_request *req, enum bk_status status,
    struct refusal why)
{
	if (status == BK_ECANCELED)
		return (SERVED_AWAITING_NAME);
	if (status == BK_EUA)
		permission_refuse(c, req, why);
	else
		respond_status(c, req, status, 0);
	return (SERVED);
}

/* Apply the checks that are common to all operations. */
static enum bk_status
admit(struct client *c, const struct bk_request *req,
    const struct operation *op)
{
	/* Refuse negative ledger ids, which Apache's bookie reserves for its
	 * own journal records. */
	if ((op->flags & OF_LEDGER) != 0 && req->ledger_id < 0)
		return (BK_EBADREQ);
	if ((op->flags & FOR_ENTRIES) != 0 && overload_refuses(c, 0))
		return (BK_ETOOMANY);
	return (BK_OK);
}

enum served
request_serve(struct client *c, const uint8_t *payload, size_t len)
{
	const struct operation *op;
	struct refusal why = {};
	struct bk_request req;
	enum bk_status status = bk_request_decode(payload, len, &req);

	if (status == BK_EPROTO)
		return (SERVED_BROKEN);
	op = &operations[req.op];
	if (status == BK_OK)
		status = check_permission(c, &req, op, &why);
	if (status == BK_OK)
		status = admit(c, &req, op);
	if (status != BK_OK)
		return (reject(c, &req, status, why));
	return (op->serve(c, &req));
}
