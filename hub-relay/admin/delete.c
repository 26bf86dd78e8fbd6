/* delete.c - hub-relay --delete, which asks a topic's owner to delete it. */
#include "hub-relay/admin/delete.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_delayed.h"
#include "config/opt/confirm.h"
#include "format/format.h"
#include "hub-relay/admin/list_impl.h"
#include "hub-relay/admin/region_guard.h"

#include <inttypes.h>
#include <stdio.h>
#include <sysexits.h>

#define REPEAT_EVERY (100 * BK_MS)
/* How long to wait for remote regions to confirm the topic's messages. The hub
 * may refuse to publish to the topic during the wait. This limit is well below
 * a publisher's timeout, so that publishers retry instead of failing. */
#define REGIONS_TIMEOUT (20 * BK_SECOND)

static enum bk_status
request_deletion(struct query *a, const char *topic)
{
	const struct bk_hub_request r = {.type = BK_HUB_REQ_DELETE,
	    .topic = bk_text_bytes(topic)};
	int64_t deadline = bk_clock_now() + REGIONS_TIMEOUT;
	enum bk_status status;

	while ((status = list_query(a, &r)) == BK_EHELD &&
	    bk_clock_now() < deadline)
		(void)bk_sleep(bk_loop_env(a->hubs->loop), REPEAT_EVERY);
	/* Treat a missing topic as deleted. The caller has just seen the topic,
	 * so the client probably resent the request after its first attempt had
	 * succeeded. */
	return (status == BK_ENOENTRY ? BK_OK : status);
}

static int
report_failure(const struct query *a, const char *topic, enum bk_status status)
{
	if (status == BK_EBADREQ) {
		bk_log(BK_LOG_ERROR,
		    "%s: the hub does not support --delete; use hub-relay",
		    topic);
		return (EX_PROTOCOL);
	}
	if (status == BK_EHELD)
		bk_log(BK_LOG_ERROR,
		    "%s: not deleted, because another region has yet to "
		    "receive messages; see hub-relay --list regions",
		    topic);
	else
		bk_log(BK_LOG_ERROR, "%s: %s", topic,
		    bk_hubs_status_text(a->hubs, status));
	return (bk_status_exit(status));
}

/* Describe how much a deletion removes. The number of stored messages is left
 * out, because counting them fails for a damaged topic. */
static void
describe_content(struct bk_hub *hub, const char *topic,
    const struct bk_hub_topic_state *t, char *text, size_t size)
{
	uint64_t last = t->last, backlog = 0, ndelayed;
	enum bk_status counted =
	    bk_hub_count_delayed(hub, bk_text_bytes(topic), &ndelayed);
	char delayed[24] = "unknown";
	struct bk_hub_sub_state s;
	struct bk_cursor subs;
	size_t nsubs = 0;

	bk_cursor_init(&subs, t->subs.data, t->subs.len);
	for (; bk_hub_sub_state_next(&subs, &s); nsubs++)
		if (last - s.consumed - s.finished > backlog)
			backlog = last - s.consumed - s.finished;
	if (counted == BK_OK)
		(void)snprintf(delayed, sizeof(delayed), "%" PRIu64, ndelayed);
	(void)snprintf(text, size,
	    "subscriptions: %zu, unacknowledged messages: %" PRIu64
	    ", delayed messages: %s, last message id: %" PRIu64,
	    nsubs, backlog, delayed, last);
}

static int
check_region(const struct options *o, struct query *a)
{
	struct bk_hub_owners owners;
	enum bk_status status = list_owners(a, &owners);

	if (status != BK_OK)
		return (report_failure(a, o->topic, status));
	return (region_guard(o, owners.region));
}

static int
confirm_and_delete(const struct options *o, struct query *a)
{
	struct bk_hub_topic_state t;
	struct bk_buf name = {0};
	char content[192];
	enum bk_status deleted = BK_OK;
	int status = o->has_region_option ? check_region(o, a) : EX_OK;

	if (status != EX_OK)
		return (status);
	/* The hub names only the right for this first query. */
	if ((status = list_topic_state(a, o->topic, false, &t)) == EX_NOPERM &&
	    !o->dry_run)
		bk_log(BK_LOG_ERROR,
		    "deleting the topic needs the rights 'admin' and 'subscribe=%s'",
		    o->topic);
	if (status != EX_OK)
		return (status);
	xcheck(bk_put_escaped(&name, bk_text_bytes(o->topic)));
	describe_content(a->hubs->hub, o->topic, &t, content, sizeof(content));
	bk_confirm(o->yes || o->dry_run,
	    "delete topic %.*s with all its messages and subscriptions (%s)",
	    (int)bk_buf_len(&name), (const char *)bk_buf_head(&name), content);
	if (o->yes || o->dry_run)
		bk_announce("%s: %s", o->topic, content);
	if (!o->dry_run)
		deleted = request_deletion(a, o->topic);
	if (deleted == BK_OK) {
		xbuf_put(&name, "\n", 1);
		list_print(o, &name);
	} else {
		status = report_failure(a, o->topic, deleted);
	}
	bk_buf_fini(&name);
	return (status);
}

int
delete_command(const struct options *o)
{
	return (list_with_hubs(o, confirm_and_delete));
}
