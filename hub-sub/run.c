/*
 * run.c - the main loop of hub-sub. It sends the first request for each topic
 * (subscribe, query or unsubscribe), handles signals and shuts down.
 */
#include "hub-sub/run.h"

#include "base/log.h"
#include "client/hub/hub_consumer.h"
#include "hub-sub/conf/topic_list.h"
#include "hub-sub/drain.h"
#include "hub-sub/hint.h"
#include "hub-sub/jobs.h"
#include "hub-sub/match.h"
#include "hub-sub/process/spawn.h"
#include "hub-sub/topic.h"
#include "hub-sub/worker.h"
#include "tool/async_stdout.h"
#include "tool/progress.h"

#include <errno.h>
#include <signal.h>
#include <sodium.h>
#include <string.h>
#include <sysexits.h>

#define PENDING_MAX 16384 /* limit on topics being opened or closed */
/* The retry interval of --wait, for hubs that do not notify a waiting client
 * when a subscription becomes free. */
#define RETRY_INTERVAL (250 * BK_MS)
/* During shutdown, give up if no hub responds to a CLOSE request for this
 * long. */
#define CLOSE_TIMEOUT (5 * BK_SECOND)
/* Total time for closing the subscriptions after a broken pipe. */
#define BROKEN_PIPE_TIMEOUT (60 * BK_MS)
/* Idle topics are freed once there are more than this many topic structs. */
#define RESIDENT_MAX 8192
/* The shortest and longest delay between two searches for idle topics. */
#define SWEEP_MIN (250 * BK_MS)
#define SWEEP_MAX (60 * BK_SECOND)

struct run_state {
	struct run r; /* must be the first member */
	struct topic_list *list;
	struct bk_buf *names; /* the loaded --topics file */
	bool listed;          /* true once all topic names have been read */
	struct matches *matches;
	/* True while start_matched() runs, to keep it from being reentered. */
	bool matching;
	struct topics topics, again;
	struct topic *unclosed; /* next topic to close during shutdown */
	size_t ntopics; /* number of topics and patterns that have not ended */
	/* number of topics awaiting a hub's first response */
	size_t nbeginning;
	size_t nclosing;
	size_t nresident; /* number of topic structs in the list `topics` */
	/* When `nresident` reaches this value, the structs of idle topics are
	 * freed at once to save memory. */
	size_t sweep_at;
	int64_t sweep_delay;
	struct bk_timer *sweep; /* frees the idle topics */
	struct bk_signal *term, *interrupt;
	struct bk_progress *progress;
	struct bk_timer *timer; /* retries topics for --wait */
	struct bk_timer *limit; /* timeout for closing the subscriptions */
	/* When `timer` next retries the subscriptions for --wait, in monotonic
	 * ns, or BK_FOREVER. */
	int64_t retry_due;
	int64_t wait_deadline; /* end of --wait, in monotonic ns */
	char self[33];
	int signo;    /* signal to raise at exit, or 0 */
	bool listing; /* true while start_topics() runs */
	bool signalled, closing, done;
};

static struct run_state *
run_state(struct run *r)
{
	return ((struct run_state *)r);
}

/* The functions below add topics, and free the idle ones to save memory. */

static void
sweep_topics(void *arg)
{
	struct run_state *w = arg;
	struct topic *t, *next;

	TAILQ_FOREACH_SAFE(t, &w->topics, next, next) {
		if (!topic_release(t))
			continue;
		if (w->unclosed == t)
			w->unclosed = next;
		TAILQ_REMOVE(&w->topics, t, next);
		topic_free(t);
		w->nresident--;
	}
	w->sweep_at = w->nresident + w->nresident / 4 + RESIDENT_MAX;
	if (w->nresident > RESIDENT_MAX)
		bk_timer_set(w->sweep, w->sweep_delay);
	if (w->sweep_delay < SWEEP_MAX / 2)
		w->sweep_delay *= 2;
}

void
run_out_of_memory(struct run *r)
{
	bk_log(BK_LOG_ERROR, "%s", strerror(ENOMEM));
	run_end(r, EX_OSERR);
}

struct topic *
run_add_topic(struct run *r, struct bk_bytes name)
{
	struct run_state *w = run_state(r);
	struct topic *t = topic_new(r, name);

	if (t == NULL) {
		run_out_of_memory(r);
		return (NULL);
	}
	TAILQ_INSERT_TAIL(&w->topics, t, next);
	if (w->closing && w->unclosed == NULL)
		w->unclosed = t;
	if (++w->nresident == w->sweep_at) {
		w->sweep_delay = SWEEP_MIN;
		bk_timer_set(w->sweep, 0);
	}
	return (t);
}

/* The functions below shut hub-sub down. First the pending messages are written
 * out or passed to their commands. Then the subscriptions are closed, which
 * makes the hubs store the acknowledgements. */

/* Return the next topic to close, or NULL. The structs of idle topics may have
 * been freed to save memory, although the topics are still subscribed. Those
 * structs are recreated and returned last. */
static struct topic *
next_unclosed(struct run_state *w)
{
	if (w->unclosed == NULL && w->r.o->subscriber != NULL)
		(void)bk_hub_unpark_next(w->r.hubs->hub);
	return (w->unclosed);
}

static void
close_some(struct run_state *w)
{
	struct topic *t;

	while (w->nclosing < PENDING_MAX && (t = next_unclosed(w)) != NULL) {
		w->unclosed = TAILQ_NEXT(t, next);
		w->nclosing += topic_close(t);
	}
	w->done |= w->nclosing == 0;
}

/* Stop waiting for the hubs to confirm the last acknowledgements. The messages
 * concerned may be delivered again. */
static void
abandon_close(void *arg)
{
	struct run_state *w = arg;

	w->done = true;
	if (w->r.acks_stored)
		return;
	if (w->signo != SIGPIPE)
		bk_log(BK_LOG_WARNING,
		    "no hub confirmed the latest acknowledgements; those "
		    "messages may be delivered again");
	if (w->r.exit == 0)
		w->r.exit = EX_TEMPFAIL;
}

void
run_closed(struct run *r, enum bk_status status)
{
	struct run_state *w = run_state(r);

	w->nclosing--;
	if (w->done)
		return;
	if (status != BK_OK && status != BK_ENOENTRY) {
		abandon_close(w);
		return;
	}
	if (w->signo != SIGPIPE)
		bk_timer_set(w->limit, CLOSE_TIMEOUT);
	close_some(w);
}

static void
begin_close(struct run_state *w, int64_t limit)
{
	if (w->closing)
		return;
	w->closing = true;
	if (w->r.worker != NULL)
		worker_finish(w->r.worker);
	if (w->r.destination != NULL && options_has_jobs(w->r.o))
		jobs_abandon(w->r.destination, w->signalled);
	w->r.acks_stored = bk_hub_acks_stored(w->r.hubs->hub);
	w->unclosed = TAILQ_FIRST(&w->topics);
	bk_timer_set(w->limit, limit);
	close_some(w);
}

void
run_finished(struct run *r)
{
	begin_close(run_state(r), CLOSE_TIMEOUT);
}

static void
finish(struct run *r, bool all)
{
	r->ending = true;
	if (r->worker != NULL)
		worker_schedule(r->worker);
	if (r->destination != NULL)
		r->destination->ops->finish(r->destination, all);
	else
		run_state(r)->done = true;
}

void
run_end(struct run *r, int status)
{
	if (r->exit == 0)
		r->exit = status;
	if (!r->ending)
		finish(r, r->exit == 0);
}

/*
 * Shut down without processing the messages that are still waiting. This also
 * discards the waiting messages if a shutdown is already in progress because
 * --count was reached.
 */
static void
interrupt(struct run_state *w)
{
	if (w->r.interrupted || w->closing)
		return;
	w->r.interrupted = true;
	finish(&w->r, false);
}

void
run_abort(struct run *r, int status)
{
	if (r->exit == 0)
		r->exit = status;
	interrupt(run_state(r));
}

void
run_output_closed(struct run *r)
{
	struct run_state *w = run_state(r);

	r->ending = true;
	w->signo = SIGPIPE;
	begin_close(w, BROKEN_PIPE_TIMEOUT);
}

static void
on_signal(void *arg, int signo)
{
	struct run_state *w = arg;

	bk_log(BK_LOG_INFO, "received a signal; shutting down");
	if (signo == SIGINT)
		w->signo = signo;
	if (w->closing)
		w->done = true;
	else if (w->signalled)
		begin_close(w, CLOSE_TIMEOUT);
	else
		interrupt(w);
	w->signalled = true;
}

/* The functions below send each topic's first request to a hub (subscribe,
 * query or unsubscribe), and track which topics have ended. */

static void
end_if_no_topics(struct run_state *w)
{
	if (w->listed && w->ntopics == 0)
		run_end(&w->r, 0);
}

static void
start_topic(struct run_state *w, struct topic *t)
{
	t->beginning = true;
	w->nbeginning++;
	topic_begin(t);
}

/* Read more names from the topic list, and send each topic's first request to a
 * hub. Stop while PENDING_MAX topics await a response. */
static void
start_topics(void *arg)
{
	struct run_state *w = arg;
	struct bk_bytes name;
	struct topic *t;
	enum list_result got = LIST_TOPIC;

	/* A repeated topic ends inside start_topic(), which leads back here. */
	if (w->listing)
		return;
	w->listing = true;
	while (!w->listed && !w->r.ending && w->nbeginning < PENDING_MAX &&
	    (got = topic_list_next(w->list, &name)) == LIST_TOPIC) {
		if (matches_replace(w->r.o, name))
			continue;
		if ((t = run_add_topic(&w->r, name)) == NULL)
			break;
		w->ntopics++;
		start_topic(w, t);
	}
	w->listing = false;
	if (got == LIST_TOPIC || got == LIST_WAIT)
		return;
	w->listed = true;
	if (w->r.survey == NULL)
		bk_buf_fini(w->names);
	if (got == LIST_BAD)
		run_end(&w->r, topic_list_exit(w->list));
	end_if_no_topics(w);
}

/* Send the first hub request for each topic that --match has found. Stop while
 * PENDING_MAX topics await a response. */
static void
start_matched(void *arg)
{
	struct run_state *w = arg;
	enum topic_origin origin;
	struct bk_bytes name;
	struct topic *t;

	if (w->matching)
		return;
	w->matching = true;
	while (!w->r.ending && w->nbeginning < PENDING_MAX &&
	    matches_next(w->matches, &name, &origin) &&
	    (t = run_add_topic(&w->r, name)) != NULL) {
		t->origin = (uint8_t)origin;
		w->ntopics++;
		start_topic(w, t);
	}
	w->matching = false;
}

void
run_topic_started(struct topic *t)
{
	struct run_state *w = run_state(t->run);

	if (!t->beginning)
		return;
	t->beginning = false;
	if (w->nbeginning-- == PENDING_MAX) {
		start_topics(w);
		start_matched(w);
	}
}

void
run_topic_ended(struct run *r, int status)
{
	struct run_state *w = run_state(r);

	if (r->exit == 0)
		r->exit = status;
	w->ntopics--;
	/* Shut down if one subscription fails. Otherwise hub-sub would appear
	 * healthy while nothing consumes that topic. */
	if (status != 0 && options_consume(r->o))
		interrupt(w);
	end_if_no_topics(w);
}

static void
retry_by(struct run_state *w, int64_t due)
{
	if (due >= w->retry_due)
		return;
	w->retry_due = due;
	bk_timer_set(w->timer, due - bk_clock_now());
}

/* Retry the subscriptions that --wait is waiting for. The hub client calls this
 * when one of them may have become available. */
static void
retry_now(void *arg)
{
	retry_by(arg, bk_clock_now());
}

bool
run_retry_topic(struct topic *t, enum bk_status status,
    const struct bk_hub_response *refusal)
{
	struct run_state *w = run_state(t->run);

	if (!w->r.o->wait ||
	    (!w->r.ending && bk_clock_now() >= w->wait_deadline))
		return (false);
	hint_waiting(t->run, topic_name(t), status);
	retry_by(w,
	    bk_hub_will_notify(t->sub, refusal) ?
		w->wait_deadline :
		bk_clock_now() + RETRY_INTERVAL);
	bk_hub_sub_free(t->sub);
	t->sub = NULL;
	t->state = TOPIC_RETRIED;
	TAILQ_INSERT_TAIL(&w->again, t, waits);
	return (true);
}

static void
retry_topics(void *arg)
{
	struct run_state *w = arg;
	struct topics again;
	struct topic *t;

	w->retry_due = BK_FOREVER;
	TAILQ_INIT(&again);
	TAILQ_CONCAT(&again, &w->again, waits);
	while (!w->r.ending && (t = TAILQ_FIRST(&again)) != NULL) {
		TAILQ_REMOVE(&again, t, waits);
		start_topic(w, t);
	}
}

/* The functions below set up, run and free the main loop. */

static void
make_names(struct run_state *w)
{
	const char *name = w->r.o->subscriber;
	uint8_t random[16];

	randombytes_buf(random, sizeof(random));
	(void)sodium_bin2hex(w->self, sizeof(w->self), random, sizeof(random));
	w->r.self = bk_text_bytes(w->self);
	if (name != NULL)
		w->r.subscriber = bk_text_bytes(name);
}

/* Supply the numbers for the progress display. A total is shown only while
 * hub-sub reads the backlog that existed when it subscribed. After that, the
 * number of messages to come is unknown. */
static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct run *r = arg;
	uint64_t wanted = r->behind;

	if (r->left >= 0 && wanted > r->taken + (uint64_t)r->left)
		wanted = r->taken + (uint64_t)r->left;
	now->n = r->taken;
	now->resting = r->taken >= wanted;
	if (!now->resting)
		now->total = wanted;
}

/* If hub-sub reads durable subscriptions, tell the hub client whether to wait
 * for an unavailable subscription (--wait) and whether to share subscriptions
 * with other processes (--shared). Return 0, or -1 with errno. */
static int
become_consumer(struct run_state *w)
{
	const struct options *o = w->r.o;

	if (o->subscriber == NULL || o->task != TASK_READ)
		return (0);
	if (o->shared && (w->r.worker = worker_new(&w->r)) == NULL)
		return (-1);
	return (bk_hub_set_consumer(w->r.hubs->hub,
	    (o->wait ? BK_ROLE_STANDBY : 0U) |
		(o->shared ? BK_ROLE_WORKER : 0U) |
		(options_has_jobs(o) ? BK_ROLE_INDIVIDUAL : 0U),
	    retry_now, w));
}

static bool
is_started(struct run *r)
{
	const struct run_state *w = run_state(r);

	return (w->listed && w->nbeginning == 0 && TAILQ_EMPTY(&w->again) &&
	    matches_are_current(w->matches));
}

static int
set_up(struct run_state *w)
{
	const struct options *o = w->r.o;
	struct bk_loop *loop = w->r.hubs->loop;
	const struct bk_progress_work work = {
	    .target = o->subscriber != NULL ? o->subscriber : "live",
	    .what = "messages",
	    .look = get_progress,
	    .arg = &w->r,
	    .prints = true,
	};

	w->wait_deadline = o->wait_for == BK_FOREVER ?
	    BK_FOREVER :
	    bk_clock_now() + o->wait_for;
	w->retry_due = BK_FOREVER;
	w->timer = bk_timer_new(loop, retry_topics, w);
	w->limit = bk_timer_new(loop, abandon_close, w);
	w->sweep = bk_timer_new(loop, sweep_topics, w);
	w->sweep_at = RESIDENT_MAX + 1;
	w->term = bk_signal_new(loop, SIGTERM, on_signal, w);
	w->interrupt = bk_signal_new(loop, SIGINT, on_signal, w);
	w->list = topic_list_new(o, w->names, loop, start_topics, w);
	w->matches = matches_new(&w->r, start_matched, w);
	w->ntopics = o->npatterns;
	if (w->matches == NULL || w->timer == NULL || w->limit == NULL ||
	    w->sweep == NULL || w->term == NULL || w->interrupt == NULL ||
	    w->list == NULL || become_consumer(w) == -1)
		return (-1);
	if (o->task != TASK_READ && o->task != TASK_PEEK)
		return (0);
	w->progress = bk_progress_new(loop, &work);
	if (o->drain && (w->r.drain = drain_new(&w->r, is_started)) == NULL)
		return (-1);
	w->r.destination =
	    options_has_jobs(o) ? jobs_new(&w->r) : output_new(&w->r);
	return (w->r.destination == NULL ? -1 : 0);
}

static void
tear_down(struct run_state *w)
{
	struct topic *t;

	if (w->r.destination != NULL)
		w->r.destination->ops->free(w->r.destination);
	reaper_stop(&w->r.reaper);
	worker_free(w->r.worker);
	drain_free(w->r.drain);
	while ((t = TAILQ_FIRST(&w->topics)) != NULL) {
		TAILQ_REMOVE(&w->topics, t, next);
		topic_free(t);
	}
	topic_list_free(w->list);
	matches_free(w->matches);
	bk_progress_free(w->progress);
	bk_signal_free(w->term);
	bk_signal_free(w->interrupt);
	bk_timer_free(w->timer);
	bk_timer_free(w->limit);
	bk_timer_free(w->sweep);
	bk_hubs_close(w->r.hubs);
}

/* Check that the command can be run, and start the reaper. Return 0 or an exit
 * status. */
static int
prepare_command(struct run *r)
{
	char *const *command = r->o->command;
	int status = 0;

	if (command == NULL)
		return (0);
	if (spawn_find(command[0]) == -1)
		status = spawn_exit_status(errno);
	if (status == 0 && reaper_start(&r->reaper) == -1)
		status = EX_OSERR;
	if (status != 0)
		bk_log(BK_LOG_ERROR, "%s: %s", command[0], strerror(errno));
	return (status);
}

/* Report that no hub has ever run, and return the exit status. Every topic then
 * counts as empty, and no subscription exists. */
static int
end_without_hubs(const struct run *r)
{
	const struct options *o = r->o;
	const char *name = options_first_name(o);

	if (o->subscriber != NULL &&
	    (o->task != TASK_PEEK || o->seek == BK_SEEK_NONE)) {
		topic_report(r, bk_text_bytes(name), BK_ENOENTRY, NULL);
		return (EX_NOINPUT);
	}
	if (o->hints || o->seek == BK_SEEK_TIME)
		bk_log(BK_LOG_WARNING, "%s: no such topic", name);
	return (0);
}

int
run_topics(const struct options *o, struct bk_buf *names, struct survey *survey)
{
	const struct bk_hub_events events = {.published = jobs_published};
	struct run_state w = {.r = {.o = o, .left = o->count, .survey = survey},
	    .names = names};
	enum bk_status status;
	int status_of_command = prepare_command(&w.r);

	if (status_of_command != 0)
		return (status_of_command);
	TAILQ_INIT(&w.topics);
	TAILQ_INIT(&w.again);
	make_names(&w);
	status = bk_hubs_open(&o->hubs, &events, &w, &w.r.hubs);
	if (status != BK_OK) {
		reaper_stop(&w.r.reaper);
		return (status == BK_ENONODE && o->hubs.cluster == NULL ?
			end_without_hubs(&w.r) :
			bk_status_exit(status));
	}
	if (set_up(&w) == 0) {
		start_topics(&w);
		(void)bk_loop_run_until(w.r.hubs->loop, &w.done, BK_FOREVER);
	} else {
		bk_log(BK_LOG_ERROR, "%s", strerror(errno));
		w.r.exit = EX_OSERR;
	}
	tear_down(&w);
	if (w.signo != 0)
		bk_end_by_signal(w.signo);
	/* A survey that SIGTERM has cut short must not start its task. */
	if (w.signalled && survey != NULL)
		bk_end_by_signal(SIGTERM);
	return (w.r.exit);
}
