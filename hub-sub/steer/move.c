/*
 * move.c - runs --run-now, --skip and --requeue.
 *
 * The jobs are counted first, and the command then applies only to the ids that existed
 * at that time. A job that arrives during the question, or before a request is resent, is
 * thus left alone. So is a requeued job that becomes a dead letter again.
 */
#include "hub-sub/steer/steer_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "config/opt/confirm.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sysexits.h>

#define NAMED_MAX 20 /* the most ranges that an error names */

/* The unfinished jobs of one topic, and its last id at that time. */
struct counted {
	uint64_t jobs, last;
};

static void
report_missing(struct steering *s, const struct bk_hub_jobs_call *c)
{
	struct bk_id_range r = {0};
	struct bk_buf text = {0};
	struct bk_cursor list;

	bk_cursor_init(&list, c->result.items.data, c->result.items.len);
	for (int n = 0; n < NAMED_MAX && bk_id_range_next(&list, &r); n++) {
		xbuf_printf(&text, "%s%" PRIu64, n > 0 ? "," : "", r.first);
		if (r.last > r.first)
			xbuf_printf(&text, "-%" PRIu64, r.last);
	}
	bk_log(BK_LOG_ERROR, "%.*s: %s: no unfinished job has the id %.*s%s",
	    BYTES_TEXT(c->topic), s->o->subscriber,
	    BYTES_TEXT(bk_buf_content(&text)),
	    bk_cursor_left(&list) > 0 ? ",..." : "");
	bk_buf_fini(&text);
	steering_fail(s, EX_NOINPUT);
}

static struct counted
count_topic(struct steering *s, struct bk_bytes topic)
{
	struct bk_hub_jobs_call c = call_for(s, topic);

	if (call_succeeded(s, &c, bk_hub_jobs_send(&c, BK_HUB_REQ_STEER)) &&
	    !s->o->all_ids && c.result.items.len > 0)
		report_missing(s, &c);
	bk_buf_fini(&c.storage);
	return ((struct counted){c.result.count, c.result.last});
}

static void
move_topic(struct steering *s, struct bk_bytes topic, struct counted found)
{
	struct bk_hub_jobs_call c = call_for(s, topic);
	const struct options *o = s->o;

	c.query.within.last = found.last;
	if (o->task == TASK_REQUEUE) {
		bk_announce("%.*s: dead letters requeued: %" PRIu64,
		    BYTES_TEXT(topic), requeue_topic(s, &c));
	} else {
		c.query.action =
		    o->task == TASK_SKIP ? BK_STEER_SKIP : BK_STEER_RUN_NOW;
		if (call_succeeded(s, &c,
			bk_hub_jobs_send(&c, BK_HUB_REQ_STEER)))
			bk_announce("%.*s: %s: jobs %s: %" PRIu64,
			    BYTES_TEXT(topic), o->subscriber,
			    o->task == TASK_SKIP ? "skipped" : "due now",
			    found.jobs);
	}
	bk_buf_fini(&c.storage);
}

static void
confirm_skipping(const struct steering *s, uint64_t jobs)
{
	const struct options *o = s->o;

	/* Without a terminal, require -y even for an empty queue, so that a script fails
	 * at its first run. */
	if (jobs > 0 || (s->exit == 0 && !bk_can_confirm()))
		bk_confirm(o->yes,
		    "skip all jobs of %s in %s%s (unfinished jobs: %" PRIu64
		    ")",
		    o->subscriber, options_first_name(o),
		    o->ntopics + o->npatterns + (o->list != NULL) > 1 ?
			" and others" :
			"",
		    jobs);
	if (jobs > 0 && o->yes && !bk_announces())
		bk_log(BK_LOG_WARNING,
		    "%s: skipping all jobs (unfinished jobs: %" PRIu64 ")",
		    o->subscriber, jobs);
}

void
move_jobs(struct steering *s)
{
	const struct selection *all = &s->selected;
	struct counted *found = xcalloc(all->n + 1, sizeof(*found));
	uint64_t jobs = 0;

	for (size_t i = 0; i < all->n && !s->gives_up; i++) {
		found[i] = count_topic(s, all->topics[i]);
		jobs += found[i].jobs;
	}
	if (s->o->task == TASK_SKIP && s->o->all_ids && !s->gives_up)
		confirm_skipping(s, jobs);
	for (size_t i = 0; i < all->n && !s->gives_up; i++)
		if (found[i].jobs > 0)
			move_topic(s, all->topics[i], found[i]);
	free(found);
}
