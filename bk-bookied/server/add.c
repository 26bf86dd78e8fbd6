/*
 * add.c - handles ADD and ADD_BATCH requests.
 *
 * A client may ask for a response before its entry is synced (deferred sync).
 * This bookie responds after the sync anyway, because the journal syncs every
 * batch that it writes.
 */
#include "base/os/clock.h"
#include "bk-bookied/server/client.h"
#include "bk-bookied/server/request.h"
#include "crypto/digest.h"
#include "env/log_ratelimit.h"
#include "wire/bookie/batch.h"

#include <inttypes.h>

/* Refuse an entry that exceeds the size limit. Such an entry can arrive because
 * a frame may be BK_FRAME_SLACK bytes longer than max-frame-size. */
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

/*
 * Return whether the ledger id and entry id at the start of the body match
 * those in the request's header. They must match because the body's ids decide
 * where it is stored, whereas the permission check and the response use the
 * header's ids.
 */
static bool
has_request_ids(const struct bk_request *req)
{
	return (req->body.len >= 16 &&
	    (int64_t)bk_be64_get(req->body.data) == req->ledger_id &&
	    (int64_t)bk_be64_get(req->body.data + 8) == req->entry_id);
}

/* Check the body of a request, and set *count to a batch's number of entries. */
static enum bk_status
check_body(const struct server *s, const struct bk_request *req,
    uint32_t *count)
{
	struct bk_batch_header h;

	if (!has_request_ids(req))
		return (BK_EBADREQ);
	if (req->op == BK_OP_ADD)
		return (check_size(s, req));
	if (!bk_batch_peek(req->body, &h))
		return (BK_EBADREQ);
	*count = h.count;
	return (BK_OK);
}

enum served
add_entry(struct client *c, const struct bk_request *req)
{
	struct server *s = c->server;
	struct store_add add = {
	    .rules = c->rules,
	    .master_key = req->master_key,
	    .entry = req->body,
	    .time_ms = req->time_ms,
	    .is_batch = req->op == BK_OP_ADD_BATCH,
	    .entry_max = s->max_frame - BK_V2_OVERHEAD,
	    .recovery = (req->flags & BK_REQ_RECOVERY) != 0,
	    .high_priority = (req->flags & BK_REQ_HIGH_PRIORITY) != 0,
	    .verifies = (req->flags & BK_REQ_VERIFIES) != 0,
	};
	uint64_t position = 0;
	uint32_t count = 1;
	enum bk_status status = check_body(s, req, &count);

	if (status == BK_OK)
		status = store_add(s->store, &add, &position);
	if (status == BK_ECANCELED)
		return (SERVED_DEFERRED);
	s->counts.adds += count;
	s->add_requests++;
	c->has_added = true;
	respond_add(c, req, status, position, client_arrival(c));
	return (SERVED);
}
