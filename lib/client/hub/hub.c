/* hub.c - creates, configures and frees a hub client. */
#include "client/hub/hub_impl.h"

#include "base/os/blocking.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define WINDOW_BYTES (16 * 1024 * 1024)

void
bk_hub_addresses(struct bk_hub *h, const char *const *addresses, size_t n)
{
	struct bk_hub_link *link;

	for (size_t i = 0; i < n; i++) {
		link = bk_hub_link_get(h, bk_text_bytes(addresses[i]));
		if (link == NULL || link->state != BK_LINK_IS_DOWN)
			continue;
		bk_dialer_reset(&link->dialer);
		if (link->connect_pending)
			bk_hub_wake(h, 0);
	}
	if (h->any->link == NULL && !TAILQ_EMPTY(&h->links))
		bk_hub_route_set_owner(h->any, TAILQ_FIRST(&h->links));
	if (h->owners_due != BK_FOREVER)
		bk_hub_wake(h, h->owners_due = 0);
}

void
bk_hub_limit_timeout(struct bk_hub *h, int64_t timeout)
{
	h->is_strict = true;
	if (timeout < h->timeout)
		h->timeout = timeout;
}

void
bk_hub_cluster_moved(struct bk_hub *h)
{
	h->has_moved = true;
	bk_hub_limit_timeout(h, 0);
}

void
bk_hub_set_precision(struct bk_hub *h, int64_t precision)
{
	h->tick_interval = MAX(MIN(precision, BK_HUB_TICK), BK_HUB_BACKOFF_MIN);
	h->times_each_request = true;
}

struct bk_hub *
bk_hub_new(struct bk_loop *loop, const struct bk_hub_config *config,
    const struct bk_hub_events *events, void *arg)
{
	struct bk_hub *h = calloc(1, sizeof(*h));

	if (h == NULL || sodium_init() == -1) {
		free(h);
		return (NULL);
	}
	h->loop = loop;
	h->trust = config->trust;
	h->plaintext = config->plaintext;
	h->codec.loop = loop;
	h->codec.setting = config->compression;
	h->events = *events;
	h->arg = arg;
	h->report_failures = bk_hub_report_failures;
	h->run_deferred = bk_hub_run_deferred;
	h->timeout = config->timeout > 0 ? config->timeout : BK_HUB_TIMEOUT;
	h->is_strict = config->timeout > 0;
	h->tick_interval = BK_HUB_TICK;
	h->window_messages = config->window_messages;
	if (h->window_messages == 0 || h->window_messages > BK_HUB_WINDOW)
		h->window_messages = BK_HUB_WINDOW;
	h->window_bytes =
	    config->window_bytes > 0 ? config->window_bytes : WINDOW_BYTES;
	TAILQ_INIT(&h->unused);
	TAILQ_INIT(&h->failed);
	TAILQ_INIT(&h->collecting);
	TAILQ_INIT(&h->links);
	TAILQ_INIT(&h->throttled);
	TAILQ_INIT(&h->deferred);
	for (int i = 0; i < BK_HUB_BACKOFF_LEVELS; i++)
		TAILQ_INIT(&h->paused[i]);
	randombytes_buf(h->key, sizeof(h->key));
	h->id = 1 + randombytes_uniform(UINT32_MAX);
	if (config->name != NULL)
		(void)snprintf(h->name, sizeof(h->name), "%s", config->name);
	h->publish.type = BK_HUB_REQ_PUBLISH;
	h->consume.type = BK_HUB_REQ_CONSUME;
	h->timer_due = h->tick_due = h->owners_due = BK_FOREVER;
	h->busy_due = BK_FOREVER;
	h->start = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
	h->any = bk_hub_route_new(h, (struct bk_bytes){NULL, 0});
	h->timer = bk_timer_new(loop, bk_hub_on_timer, h);
	if (h->start == NULL || h->any == NULL || h->timer == NULL) {
		bk_hub_free(h);
		return (NULL);
	}
	bk_hub_addresses(h, config->addresses, config->naddresses);
	return (h);
}

void
bk_hub_free(struct bk_hub *h)
{
	struct bk_hub_link *link;

	if (h == NULL)
		return;
	bk_blocking_task_free(h->consumer.task);
	if (h->deferred_scheduled)
		bk_loop_later_cancel(h->loop, h->run_deferred, h);
	if (h->report_scheduled)
		bk_loop_later_cancel(h->loop, h->report_failures, h);
	if (h->collect_scheduled)
		bk_loop_later_cancel(h->loop, bk_hub_route_send_collected, h);
	bk_hub_region_fini(h);
	while ((link = TAILQ_FIRST(&h->links)) != NULL)
		bk_hub_link_free(link);
	bk_hub_calls_fini(h);
	bk_hash_table_fini(&h->numbers);
	bk_hash_table_fini(&h->subs);
	bk_buf_fini(&h->idle.content);
	bk_buf_fini(&h->consumer.outcomes);
	bk_buf_fini(&h->scratch);
	bk_hub_codec_fini(&h->codec);
	bk_timer_free(h->timer);
	free(h);
}
