/* window.c - counts a subscription's unacknowledged messages. */
#include "api/topics/window_impl.h"

#include "base/log/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define WARNING_DELAY BK_SECOND
#define WARNING_INTERVAL (60 * BK_SECOND)

static void
describe(const struct bk_api_window *w, char *why)
{
	(void)snprintf(why, BK_API_TEXT,
	    "the window of %" PRIu32 " unacknowledged message%s is full; "
	    "acknowledge earlier, or increase the setting window",
	    w->size, w->size == 1 ? "" : "s");
}

static void
warn_if_blocked(void *arg)
{
	struct bk_api_window *w = arg;
	char why[BK_API_TEXT];
	bool is_blocked;

	(void)pthread_mutex_lock(&w->c->lock);
	is_blocked = w->blocker == w->awaited && !w->watch.is_queued;
	(void)pthread_mutex_unlock(&w->c->lock);
	if (!is_blocked)
		return;
	w->quiet_until = bk_clock_now() + WARNING_INTERVAL;
	describe(w, why);
	bk_log(BK_LOG_WARNING, "%s: %s", w->topic, why);
}

static void
watch(void *arg)
{
	struct bk_api_window *w = arg;
	int64_t quiet = w->quiet_until - bk_clock_now();

	bk_timer_set(w->timer, quiet > WARNING_DELAY ? quiet : WARNING_DELAY);
}

int
bk_api_window_init(struct bk_api_window *w, struct bk_connection *c,
    const char *topic, uint32_t size)
{
	*w = (struct bk_api_window){.c = c,
	    .topic = strdup(topic),
	    .size = size,
	    .watch = {.run = watch, .arg = w},
	    .timer = bk_timer_new(c->loop, warn_if_blocked, w)};
	return (w->topic != NULL && w->timer != NULL ? 0 : -1);
}

void
bk_api_window_fini(struct bk_api_window *w)
{
	(void)pthread_mutex_lock(&w->c->lock);
	bk_api_withdraw(w->c, &w->watch);
	(void)pthread_mutex_unlock(&w->c->lock);
	bk_timer_free(w->timer);
	free(w->topic);
}

static uint64_t
oldest(const struct bk_buf *receipts)
{
	uint64_t receipt;

	memcpy(&receipt, bk_buf_head(receipts), sizeof(receipt));
	return (receipt);
}

void
bk_api_window_add(struct bk_api_window *w, struct bk_buf *receipts,
    uint64_t receipt)
{
	size_t full = w->size * sizeof(receipt);
	uint64_t blocker = w->blocker;

	if (w->size == 0)
		return;
	/* The ids start again after a restore of the hubs' data. */
	if (receipt <= w->added) {
		bk_buf_consume(receipts, bk_buf_len(receipts));
		blocker = w->acknowledged = 0;
	}
	w->added = receipt;
	while (bk_buf_len(receipts) == full ||
	    (bk_buf_len(receipts) > 0 && oldest(receipts) <= w->acknowledged))
		bk_buf_consume(receipts, sizeof(receipt));
	/* A lack of memory only costs the diagnostic. */
	(void)bk_buf_put(receipts, &receipt, sizeof(receipt));
	if (bk_buf_len(receipts) == full)
		blocker = MAX(blocker, oldest(receipts));
	if (blocker == w->blocker)
		return;
	(void)pthread_mutex_lock(&w->c->lock);
	w->blocker = blocker;
	(void)pthread_mutex_unlock(&w->c->lock);
}

void
bk_api_window_forget(struct bk_api_window *w, struct bk_buf *receipts)
{
	bk_buf_consume(receipts, bk_buf_len(receipts));
	(void)pthread_mutex_lock(&w->c->lock);
	w->blocker = 0;
	(void)pthread_mutex_unlock(&w->c->lock);
}

void
bk_api_window_acknowledge(struct bk_api_window *w, uint64_t receipt)
{
	if (receipt > w->acknowledged)
		w->acknowledged = MIN(receipt, w->added);
	if (receipt >= w->blocker)
		w->blocker = 0;
}

bool
bk_api_window_explain(struct bk_api_window *w, uint64_t receipt, char *why)
{
	if (w->blocker <= receipt)
		return (false);
	if (w->awaited != w->blocker)
		bk_api_post(w->c, &w->watch);
	w->awaited = w->blocker;
	describe(w, why);
	return (true);
}
