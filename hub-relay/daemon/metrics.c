/* metrics.c - defines the hub's metrics, which bk-metrics(7) describes. */
#include "hub-relay/daemon/metrics.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "format/format.h"
#include "hub-relay/daemon/relay_impl.h"
#include "hub-relay/region/links.h"
#include "wire/hedwig/hedwig_regions.h"

#include <stdio.h>
#include <sys/param.h>

/* The label of the subscribers that have no series of their own. */
#define OTHERS "(other)"

static void
put_server(struct bk_metrics *m, struct server *server)
{
	const struct bk_conn_set *conns = server_conns(server);
	const struct server_counters *c = server_counters(server);

	bk_metrics_gauge(m, "connections", "Open client connections.",
	    server_clients(server));
	bk_metrics_counter(m, "accepts", "Connections accepted.",
	    conns->accepted);
	bk_metrics_counter(m, "broken_connections",
	    "Connections closed because of a protocol error.", conns->broken);
	bk_metrics_counter(m, "redirects",
	    "Requests redirected to another hub.", c->redirects);
	bk_metrics_counter(m, "held",
	    "Requests deferred while their shard changed owner.", c->queued);
}

static void
put_shards(struct bk_metrics *m, const struct hub *hub)
{
	struct ownership_stats f;
	int64_t age_ms;

	ownership_stats(hub->ownership, &f);
	bk_metrics_gauge(m, "hubs", "Known hubs in this region.", f.hubs);
	bk_metrics_gauge(m, "hubs_unreachable",
	    "Running hubs to which this hub cannot connect.", f.blocked_hubs);
	bk_metrics_gauge(m, "store_silence_seconds",
	    "Time since the last response from the metadata store.",
	    f.store_silence);
	bk_metrics_gauge(m, "bookies_unreachable_seconds",
	    "Time for which too few bookies have responded for a write.",
	    ownership_bookie_outage(hub->ownership));
	bk_metrics_gauge(m, "shards", "Shards that this hub serves.", f.shards);
	bk_metrics_counter(m, "shards_taken", "Shards that this hub took over.",
	    hub->counters.taken);
	bk_metrics_counter(m, "shards_lost",
	    "Shards that another hub took from this hub.", hub->counters.lost);
	bk_metrics_counter(m, "shards_released",
	    "Shards that this hub released to other hubs.",
	    hub->counters.released);
	bk_metrics_gauge(m, "backlog_incomplete_shards",
	    "Shards that the backlog metrics omit, because no hub serves them.",
	    f.unserved);
	bk_metrics_gauge(m, "topics", "Topics in the shards of this hub.",
	    f.in.topics);
	bk_metrics_gauge(m, "subscriptions",
	    "Subscriptions in the shards of this hub.", f.in.subscriptions);
	bk_metrics_gauge(m, "subscriptions_paused",
	    "Subscriptions and patterns that are paused.", f.in.paused.lag);
	bk_metrics_gauge(m, "subscribers", "Subscribers connected.",
	    f.in.attached);
	bk_metrics_gauge(m, "subscribers_behind",
	    "Subscribers that lag and are served from the log.", f.in.behind);
	bk_metrics_gauge(m, "jobs",
	    "Jobs that were delivered and are unfinished.", f.in.jobs);
	age_ms = f.in.oldest.oldest_ms != 0 ?
	    bk_wall_ms() - f.in.oldest.oldest_ms :
	    0;
	bk_metrics_gauge(m, "oldest_job_seconds",
	    "Time since the oldest unfinished job was first delivered.",
	    age_ms > 0 ? (uint64_t)age_ms / 1000 : 0);
	bk_metrics_gauge(m, "delayed_messages",
	    "Delayed messages that have not joined their topics.",
	    f.in.delayed);
	bk_metrics_gauge(m, "delayed_overdue_seconds",
	    "Time for which the first waiting message has been due.",
	    (uint64_t)f.in.overdue_ms / 1000);
	bk_metrics_gauge(m, "topic_bytes",
	    "Memory used by topics and subscriptions.", f.in.bytes);
}

static void
put_messages(struct bk_metrics *m, const struct hub_counters *c)
{
	bk_metrics_counter(m, "published", "Messages published.", c->published);
	bk_metrics_counter(m, "publish_bytes", "Bytes of messages published.",
	    c->publish_bytes);
	bk_metrics_counter(m, "delayed", "Delayed messages accepted.",
	    c->delayed);
	bk_metrics_counter(m, "delayed_cancelled",
	    "Delayed messages cancelled.", c->cancelled);
	bk_metrics_counter(m, "duplicates",
	    "Duplicate messages that were already stored.", c->duplicates);
	bk_metrics_counter(m, "unique_ids_forgotten",
	    "Unique ids that were forgotten before their ten minutes ended.",
	    c->unique_forgotten);
	bk_metrics_counter(m, "delivered", "Messages sent to subscribers.",
	    c->delivered);
	bk_metrics_counter(m, "delivered_bytes", "Bytes of messages delivered.",
	    c->delivered_bytes);
	bk_metrics_counter(m, "consumed",
	    "Messages acknowledged by subscribers.", c->consumed);
	bk_metrics_counter(m, "subscribed",
	    "Subscriptions created by subscribe requests.", c->subscribed);
	bk_metrics_counter(m, "unsubscribed", "Subscriptions deleted.",
	    c->unsubscribed);
}

/* Metrics for each subscriber name. */

/* Report the count or the age of each sorted backlog. */
static void
put_each_backlog(struct bk_metrics *m, const struct hub *hub,
    const struct backlog_totals *totals, bool ages)
{
	struct bk_buf label = {0};
	uint64_t others = 0;

	for (size_t i = 0; i < totals->n; i++) {
		const struct backlog_total *b = totals->all[i];
		struct bk_bytes name = intern_text(hub->names, b->subscriber);
		uint64_t value = ages ? (uint64_t)b->age_ms / 1000 : b->count;

		bk_buf_consume(&label, bk_buf_len(&label));
		if (i < BACKLOG_NAMES_MAX &&
		    !bk_bytes_equal(name, bk_text_bytes(OTHERS))) {
			xcheck(bk_put_escaped(&label, name));
			xbuf_put_u8(&label, 0);
			bk_metrics_sample(m, "subscriber",
			    (const char *)bk_buf_head(&label), value);
		} else {
			others = ages ? MAX(others, value) : others + value;
		}
	}
	bk_metrics_sample(m, "subscriber", OTHERS, others);
	bk_buf_fini(&label);
}

static void
put_backlogs(struct bk_metrics *m, const struct hub *hub)
{
	struct backlog_totals totals = {0};

	(void)ownership_add_backlogs(hub->ownership, &totals);
	backlog_totals_sort(&totals);
	bk_metrics_labeled_gauge(m, "subscriber_backlog_messages",
	    "Messages that the subscriber has not acknowledged.");
	put_each_backlog(m, hub, &totals, false);
	bk_metrics_labeled_gauge(m, "subscriber_backlog_seconds",
	    "Age of the oldest message that the subscriber has not acknowledged.");
	put_each_backlog(m, hub, &totals, true);
	backlog_totals_fini(&totals);
}

/* Metrics for each remote region. */

static uint64_t
backlog(const struct bk_hub_region_status *s)
{
	return (s->backlog);
}

static uint64_t
not_followed(const struct bk_hub_region_status *s)
{
	return (s->shards - s->followed);
}

static uint64_t
lag_seconds(const struct bk_hub_region_status *s)
{
	return ((uint64_t)s->lag_ms / 1000);
}

static uint64_t
received(const struct bk_hub_region_status *s)
{
	return (s->received);
}

static uint64_t
sent(const struct bk_hub_region_status *s)
{
	return (s->sent);
}

static uint64_t
lost(const struct bk_hub_region_status *s)
{
	return (s->lost);
}

static void
put_each(struct bk_metrics *m, const struct bk_buf *all,
    uint64_t (*value)(const struct bk_hub_region_status *s))
{
	struct bk_cursor c;
	struct bk_hub_region_status s;
	char name[BK_REGION_NAME_MAX + 1];

	bk_cursor_init(&c, bk_buf_head(all), bk_buf_len(all));
	while (bk_hub_region_status_next(&c, &s)) {
		(void)snprintf(name, sizeof(name), "%.*s", (int)s.name.len,
		    (const char *)s.name.data);
		bk_metrics_sample(m, "region", name, value(&s));
	}
}

static void
put_regions(struct bk_metrics *m, const struct links *links)
{
	struct bk_buf all = {0};

	links_put_status(links, &all);
	if (bk_buf_len(&all) == 0)
		goto out;
	bk_metrics_labeled_gauge(m, "region_cut_off_shards",
	    "Shards that are disconnected from the remote region.");
	put_each(m, &all, not_followed);
	bk_metrics_labeled_gauge(m, "region_lag_seconds",
	    "Age of the oldest message that the remote region has not confirmed.");
	put_each(m, &all, lag_seconds);
	bk_metrics_labeled_gauge(m, "region_backlog_messages",
	    "Messages that the remote region has not confirmed.");
	put_each(m, &all, backlog);
	bk_metrics_labeled_counter(m, "region_received",
	    "Messages received from the remote region.");
	put_each(m, &all, received);
	bk_metrics_labeled_counter(m, "region_sent",
	    "Messages sent to the remote region.");
	put_each(m, &all, sent);
	bk_metrics_labeled_counter(m, "region_lost",
	    "Upper bound of messages that expired before replication.");
	put_each(m, &all, lost);
out:
	bk_buf_fini(&all);
}

void
relay_metrics(void *relay, struct bk_metrics *m)
{
	const struct relay *r = relay;
	const struct hub *hub = &r->hub;

	if (hub->ownership == NULL)
		return;
	bk_metrics_prefix(m, "bk_hub");
	bk_metrics_info(m, "id", "Id of the hub, which changes at each start.",
	    hub->id);
	bk_metrics_info(m, "region", "Name of the hub's region.",
	    hub->region.name);
	put_server(m, r->server);
	put_shards(m, hub);
	put_messages(m, &hub->counters);
	put_backlogs(m, hub);
	put_regions(m, hub->links);
	bk_metrics_histogram(m, "store_seconds",
	    "Time to store a batch of messages on the bookies.",
	    &hub->latency.store);
	bk_metrics_histogram(m, "lag_seconds",
	    "Time from publishing to each delivery of a message.",
	    &hub->latency.lag);
}
