/* session.c - creates, runs and frees a session. */
#include "hub-sub/subscribe/session_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/conf/topic_list.h"
#include "tool/progress.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <stdlib.h>
#include <sysexits.h>

static void
make_names(struct session *s)
{
	const char *name = s->o->subscriber;
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	(void)sodium_bin2hex(s->self_text, sizeof(s->self_text), random,
	    sizeof(random));
	s->self = bk_text_bytes(s->self_text);
	if (name != NULL)
		s->subscriber = bk_text_bytes(name);
}

/* Supply the numbers for the progress display. A total is shown only while
 * hub-sub reads the backlog that existed when it subscribed. After that, the
 * number of messages to come is unknown. */
static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct session *s = arg;
	uint64_t wanted = s->behind;

	if (s->left >= 0 && wanted > s->taken + (uint64_t)s->left)
		wanted = s->taken + (uint64_t)s->left;
	now->n = s->taken;
	now->resting = s->taken >= wanted;
	if (!now->resting)
		now->total = wanted;
}

/* If hub-sub reads durable subscriptions, tell the hub client whether to wait
 * for an unavailable subscription (--wait) and whether to share subscriptions
 * with other processes (--shared). Return 0, or -1 with errno. */
static int
become_consumer(struct session *s)
{
	const struct options *o = s->o;

	if (o->subscriber == NULL || o->task != TASK_READ)
		return (0);
	if (o->shared && worker_start(s) == -1)
		return (-1);
	return (bk_hub_set_consumer(s->hubs->hub,
	    (o->wait ? BK_ROLE_STANDBY : 0U) |
		(o->shared ? BK_ROLE_WORKER : 0U) |
		(options_has_jobs(o) ? BK_ROLE_INDIVIDUAL : 0U),
	    start_again_now, s));
}

static int
set_up(struct session *s)
{
	const struct options *o = s->o;
	struct bk_loop *loop = s->hubs->loop;
	const struct bk_progress_work work = {
	    .target = o->subscriber != NULL ? o->subscriber : "live",
	    .what = "messages",
	    .look = get_progress,
	    .arg = s,
	    .prints = true,
	};

	s->wait_deadline = o->wait_for == BK_FOREVER ?
	    BK_FOREVER :
	    bk_clock_now() + o->wait_for;
	s->retry_due = BK_FOREVER;
	s->retry_timer = bk_timer_new(loop, start_again, s);
	s->close_timer = bk_timer_new(loop, close_on_timeout, s);
	s->sweep = bk_timer_new(loop, topics_sweep, s);
	s->sweep_at = RESIDENT_MAX + 1;
	s->list = topic_list_new(o, s->names, loop, start_topics, s);
	s->matches = matches_new(s, start_matched, s);
	s->ntopics = o->npatterns;
	if (s->matches == NULL || s->retry_timer == NULL ||
	    s->close_timer == NULL || s->sweep == NULL || s->list == NULL ||
	    become_consumer(s) == -1)
		return (-1);
	if (o->task != TASK_READ && o->task != TASK_PEEK)
		return (0);
	s->progress = bk_progress_new(loop, &work);
	if (o->drain && (s->drain = drain_new(s, start_is_complete)) == NULL)
		return (-1);
	if (o->idle_exit != 0 && (s->idle = idle_new(s)) == NULL)
		return (-1);
	return (0);
}

struct session *
session_new(const struct options *o, struct bk_hubs *hubs, struct bk_buf *names,
    const struct session_queries *queries)
{
	struct session *s = malloc(sizeof(*s));
	int error;

	if (s == NULL)
		return (NULL);
	*s = (struct session){.o = o,
	    .hubs = hubs,
	    .queries = queries,
	    .left = o->count,
	    .names = names};
	TAILQ_INIT(&s->topics);
	TAILQ_INIT(&s->again);
	make_names(s);
	if (set_up(s) == 0)
		return (s);
	error = errno;
	session_free(s);
	errno = error;
	return (NULL);
}

struct session_result
session_run(struct session *s, struct destination *d)
{
	s->destination = d;
	start_topics(s);
	(void)bk_loop_run_until(s->hubs->loop, &s->done, BK_FOREVER);
	/* A survey that SIGTERM has cut short must not start its task. */
	if (s->signo == 0 && s->signalled && s->o->task == TASK_SURVEY)
		s->signo = SIGTERM;
	return ((struct session_result){s->exit, s->signo});
}

void
session_signal(struct session *s, int signo)
{
	struct destination *d = s->destination;

	if (!s->signalled && !s->closing && d != NULL &&
	    d->ops->stopping != NULL)
		d->ops->stopping(d);
	if (signo != SIGTERM)
		s->signo = signo;
	if (s->closing)
		s->done = true;
	else if (s->signalled)
		session_close(s);
	else
		session_interrupt(s);
	s->signalled = true;
}

void
session_free(struct session *s)
{
	struct topic *t;

	if (s == NULL)
		return;
	worker_free(s->worker);
	drain_free(s->drain);
	idle_free(s->idle);
	while ((t = TAILQ_FIRST(&s->topics)) != NULL) {
		TAILQ_REMOVE(&s->topics, t, next);
		topic_free(t);
	}
	topic_list_free(s->list);
	matches_free(s->matches);
	bk_progress_free(s->progress);
	bk_timer_free(s->retry_timer);
	bk_timer_free(s->close_timer);
	bk_timer_free(s->sweep);
	free(s);
}

int
session_without_hubs(const struct options *o)
{
	const struct session unconnected = {.o = o};
	const char *name = options_first_name(o);

	if (o->subscriber != NULL &&
	    (o->task != TASK_PEEK || o->seek == BK_SEEK_NONE)) {
		report_failure(&unconnected, bk_text_bytes(name), BK_ENOENTRY,
		    NULL);
		return (EX_NOINPUT);
	}
	if (o->hints || o->seek == BK_SEEK_TIME)
		bk_log(BK_LOG_WARNING, "%s: no such topic", name);
	return (0);
}
