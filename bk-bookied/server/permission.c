/* permission.c - checks a peer's rights for a ledger, and refuses requests. */
#include "bk-bookied/server/permission.h"

#include "bk-bookied/server/client.h"
#include "meta/chain/chain.h"

#include <bsd/string.h>

enum {
	ADD = BK_RIGHT_BIT(BK_MAY_ADD),
	READ = BK_RIGHT_BIT(BK_MAY_READ),
	SUBSCRIBE = BK_RIGHT_BIT(BK_MAY_SUBSCRIBE),
	ADMIN = BK_RIGHT_BIT(BK_MAY_ADMIN),
};

static constexpr struct bk_bytes all_logs = {};

static bool
is_barred_from_hubs(struct client *c)
{
	const struct bk_peer_line *line = bk_server_conn_peer(&c->peer);

	return (line != NULL && bk_peer_is_barred_from_hubs(line));
}

/* Other peers may probe a new id before its ledger exists. To them, BK_ENOLEDGER would mean
 * that the bookie has no entries under that id. */
static bool
may_learn_of_absence(struct client *c)
{
	return (bk_peer_is_confined(bk_server_conn_peer(&c->peer)) &&
	    bk_conn_peer_key(c->peer.conn) != NULL);
}

/* A refusal names only a log whose metadata the peer may read. */
static bool
may_see(struct client *c, struct bk_bytes log)
{
	unsigned any = ADD | READ | BK_RIGHT_BIT(BK_MAY_MANAGE) |
	    BK_RIGHT_BIT(BK_MAY_MONITOR);

	return (bk_missing_rights(&c->peer, any, log) != any);
}

/* Return whether the ledger's metadata can decide the check, or narrow the refusal. */
static bool
needs_lookup(struct client *c, unsigned missing)
{
	if (bk_server_conn_peer(&c->peer) == NULL)
		return (false);
	return (bk_peer_is_confined(bk_server_conn_peer(&c->peer)) ||
	    (((missing & ADD) == 0 ||
		 bk_server_conn_has_named_right(&c->peer, BK_MAY_ADD)) &&
		((missing & READ) == 0 ||
		    bk_server_conn_has_named_right(&c->peer, BK_MAY_READ))));
}

enum bk_status
permission_for_ledger(struct client *c, unsigned rights, int64_t ledger_id,
    struct refusal *why)
{
	bool guards_hubs = (rights & READ) != 0 && is_barred_from_hubs(c);
	struct ledger_owner owner;
	enum bk_status status;

	*why = (struct refusal){
	    .rights = bk_missing_rights(&c->peer, rights, all_logs)};
	if (why->rights == 0 && !guards_hubs)
		return (BK_OK);
	if (!needs_lookup(c, why->rights))
		return (BK_EUA);
	status =
	    ledger_name(c->server->names, ledger_id, client_arrival(c), &owner);
	if (status == BK_ENOLEDGER && !may_learn_of_absence(c))
		return (BK_EUA);
	/* A ledger whose metadata is invalid may be a hub's. */
	if (guards_hubs &&
	    (status == BK_EUA || (status == BK_OK && owner.is_hub))) {
		why->rights |= SUBSCRIBE;
		return (BK_EUA);
	}
	if (status != BK_OK)
		return (status);
	why->rights = bk_missing_rights(&c->peer, why->rights, owner.log);
	if (why->rights == 0)
		return (BK_OK);
	if (may_see(c, owner.log))
		why->log = owner.log;
	else
		why->hides_log = owner.log.len > 0;
	return (BK_EUA);
}

enum bk_status
permission_for_intent(struct client *c, const struct bk_request *req,
    struct refusal *why)
{
	unsigned managing = ADD | BK_RIGHT_BIT(BK_MAY_MANAGE);
	struct bk_server_conn *peer = &c->peer;

	*why = (struct refusal){.rights = bk_missing_rights(peer, ADD | READ,
				    req->name),
	    .log = req->name};
	switch (req->intent) {
	case BK_INTENT_WRITE:
		/* The writer of a named log must also read it. */
		return ((why->rights & ADD) == 0 ? BK_OK : BK_EUA);
	case BK_INTENT_RECOVER:
		return (why->rights == 0 ? BK_OK : BK_EUA);
	case BK_INTENT_MANAGE:
		/* Only the client knows which of the two rights its command needs. */
		why->rights = 0;
		return (
		    bk_missing_rights(peer, managing, req->name) != managing ?
			BK_OK :
			BK_EUA);
	case BK_INTENT_READ_HUBS:
		*why = (struct refusal){.rights = SUBSCRIBE};
		return (is_barred_from_hubs(c) ? BK_EUA : BK_OK);
	default:
		why->rights = bk_missing_rights(peer, ADMIN, all_logs);
		return (why->rights == 0 ? BK_OK : BK_EUA);
	}
}

/* A missing right and a wrong ledger password both have the status BK_EUA. In protocol v3,
 * the response for a missing right lacks the operation's message, so that clients can
 * tell the two apart. */
void
permission_refuse(struct client *c, const struct bk_request *req,
    struct refusal why)
{
	char phrase[2 * BK_NAME_MAX + 64];
	struct bk_response resp;

	bk_response_to(req, BK_EUA, &resp);
	if (req->version == 3)
		resp.op = BK_OP_UNSUPPORTED;
	if (req->version == 3 && why.rights != 0) {
		bk_right_phrase(why.rights, why.log, phrase, sizeof(phrase));
		if (why.hides_log)
			(void)strlcat(phrase, " for the ledger's log",
			    sizeof(phrase));
		resp.body = bk_text_bytes(phrase);
	}
	respond(c, &resp, 0);
}
