/*
 * add.c - handles ADD requests.
 *
 * A client may ask for a response before its entry is synced (deferred sync).
 * This bookie responds after the sync anyway, because the journal syncs every
 * batch that it writes.
 */
#include "base/clock.h"
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"
#include "crypto/digest.h"
#include "tool/report/log_ratelimit.h"

#include <inttypes.h>

/* Refuse an entry that arrived only because of BK_FRAME_SLACK. */
static enum bk_status
check_size(const struct server *s, const struct bk_request *req)
{
	static struct bk_log_ratelimit ratelimit;
	size_t limit = s->max_frame - BK_V2_OVERHEAD;

	if (req->body.len <= limit)
		return (BK_OK);
	bk_log_ratelimited(&ratelimit, bk_clock_now(), BK_LOG_WARNING,
	    "ledger %" PRId64 ": refused an entry of %zu bytes, because the "
	    "limit is %zu; raise the setting max-frame-size",
	    req->ledger_id, req->body.len, limit);
	return (BK_EBADREQ);
}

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
	enum bk_status status = check_size(s, req);

	if (status == BK_OK)
		status = store_add(s->store, &add, &position);
	if (status == BK_ECANCELED)
		return (SERVED_DEFERRED);
	s->counts.adds++;
	respond_add(c, req, status, position,
	    c->waits != NULL ? c->since : s->latency.arrival);
	return (SERVED);
}
