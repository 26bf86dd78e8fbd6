/* window.c - counts a subscription's unacknowledged messages. */
#include "api/window_impl.h"

#include "base/log/log.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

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
    const char *topic)
{
	*w = (struct bk_api_window){.c = c,
	    .topic = strdup(topic),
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
	bk_buf_fini(&w->ids);
	free(w->topic);
}

static size_t
count(const struct bk_api_window *w)
{
	return (bk_buf_len(&w->ids) / sizeof(uint64_t));
}

static uint64_t
id_at(const struct bk_api_window *w, size_t index)
{
	uint64_t id;

	memcpy(&id, bk_buf_head(&w->ids) + index * sizeof(id), sizeof(id));
	return (id);
}

static uint64_t
find_blocker(const struct bk_api_window *w)
{
	return (w->size != 0 && count(w) >= w->size ? id_at(w, 0) : 0);
}

void
bk_api_window_add(struct bk_api_window *w, uint64_t id)
{
	if (w->size == 0)
		return;
	/* The ids start again after a restore of the hubs' data. */
	if (count(w) > 0 && id <= id_at(w, count(w) - 1))
		bk_buf_consume(&w->ids, bk_buf_len(&w->ids));
	else if (count(w) == w->size)
		bk_buf_consume(&w->ids, sizeof(id));
	/* A lack of memory only costs the diagnostic. */
	(void)bk_buf_put(&w->ids, &id, sizeof(id));
	if (find_blocker(w) == w->blocker)
		return;
	(void)pthread_mutex_lock(&w->c->lock);
	w->blocker = find_blocker(w);
	(void)pthread_mutex_unlock(&w->c->lock);
}

void
bk_api_window_acknowledge(struct bk_api_window *w, uint64_t id)
{
	size_t n = 0;

	while (n < count(w) && id_at(w, n) <= id)
		n++;
	bk_buf_consume(&w->ids, n * sizeof(id));
	w->blocker = find_blocker(w);
}

bool
bk_api_window_explain(struct bk_api_window *w, uint64_t id, char *why)
{
	if (w->blocker <= id)
		return (false);
	if (w->awaited != w->blocker)
		bk_api_post(w->c, &w->watch);
	w->awaited = w->blocker;
	describe(w, why);
	return (true);
}
