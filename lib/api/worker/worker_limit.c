/*
 * worker_limit.c - finds out whether a limit keeps the hubs from assigning further jobs.
 *
 * The hubs do not report that, so the worker counts its jobs as they do.
 */
#include "api/worker/worker_impl.h"

#include "base/array.h"
#include "wire/hedwig/hedwig_delivery.h"

#define WARNING_DELAY BK_SECOND
#define WARNING_INTERVAL (60 * BK_SECOND)

static_assert(BK_HUB_HELD_MAX == 16 << 20, "the text below names the limit");
static const char too_large[] =
    "the unanswered jobs have reached the hub's limit of 16 MiB for one worker; "
    "answer a job, or use more workers";

int
bk_api_limit_add(struct bk_api_job *j, const struct bk_hub_message *delivered)
{
	struct bk_worker *w = j->source->worker;
	uintptr_t hub = bk_hub_link_id(j->source->sub);
	size_t i = 0;

	while (w->nloads > 0 && w->loads[w->nloads - 1].bytes == 0)
		w->nloads--;
	while (i < w->nloads && w->loads[i].hub != hub)
		i++;
	if (i == w->nloads) {
		if (BK_ARRAY_RESERVE(w->loads, w->load_capacity, i + 1) == -1)
			return (-1);
		w->loads[w->nloads++] = (struct bk_worker_load){hub, 0};
	}
	j->load = i;
	j->encoded_size = bk_hub_message_size(delivered);
	w->loads[i].bytes += j->encoded_size;
	return (0);
}

void
bk_api_limit_remove(const struct bk_api_job *j)
{
	j->source->worker->loads[j->load].bytes -= j->encoded_size;
}

static const char *
find_limit(const struct bk_worker *w)
{
	if (w->has_untaken || w->running.count >= w->window)
		return (NULL);
	if (bk_holder_count(w->holder) >= w->window)
		return (
		    "the window has no space until the worker's dead letters are stored");
	for (size_t i = 0; i < w->nloads; i++)
		if (w->loads[i].bytes >= BK_HUB_HELD_MAX)
			return (too_large);
	return (NULL);
}

/* A call without a timeout returns no error, so the limit on bytes is also logged. The
 * application has chosen the window itself, and dead letters log their own errors. */
int64_t
bk_api_limit_update(struct bk_worker *w, int64_t now)
{
	bool is_new = w->limit != too_large;

	if ((w->limit = find_limit(w)) != too_large)
		return (BK_FOREVER);
	if (!is_new && w->is_awaited && now >= w->warn_at) {
		bk_log(BK_LOG_WARNING, "%s: %s", w->name, too_large);
		w->warn_at = now + WARNING_INTERVAL;
	} else if ((is_new || !w->is_awaited) &&
	    w->warn_at < now + WARNING_DELAY) {
		w->warn_at = now + WARNING_DELAY;
	}
	return (w->warn_at);
}

/* python/bk/_worker.py looks for the words "the window is full". */
const char *
bk_api_limit_explain(const struct bk_worker *w)
{
	if (w->running.count >= w->window)
		return (
		    "the window is full; answer a job, or raise the setting window");
	return (w->limit != NULL ? w->limit : "no job has arrived");
}
