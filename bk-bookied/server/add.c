/*
 * add.c - handles ADD requests.
 *
 * A client may ask for a response before its entry is synced (deferred sync).
 * This bookie responds after the sync anyway, because the journal syncs every
 * batch that it writes.
 */
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"

enum served
add_entry(struct client *c, const struct bk_request *req)
{
	struct server *s = c->server;
	struct store_add add = {
	    .master_key = req->master_key,
	    .entry = req->body,
	    .recovery = (req->flags & BK_REQ_RECOVERY) != 0,
	    .high_priority = (req->flags & BK_REQ_HIGH_PRIORITY) != 0,
	};
	uint64_t position = 0;
	enum bk_status status;

	status = store_add(s->store, &add, &position);
	if (status == BK_ECANCELED)
		return (SERVED_DEFERRED);
	s->counts.adds++;
	respond_add(c, req, status, position,
	    c->waits != NULL ? c->since : s->latency.arrival);
	return (SERVED);
}
