/* node_loop.c - implements lib/loop/core/loop.h in simulated time. */
#include "t/sim/cluster/node_loop.h"
#include "loop/listen/listen.h"

#include <stdlib.h>

STAILQ_HEAD(loop_tasks, loop_task);

struct later {
	STAILQ_ENTRY(later) link;
	bk_timer_cb *cb;
	void *arg;
};
STAILQ_HEAD(laters, later);

struct bk_loop {
	struct node *node;
	bool waits;
	struct loop_tasks tasks;
	struct laters laters;
};

struct bk_timer {
	struct bk_loop *loop;
	struct sim_event event;
	struct loop_task task;
};

struct bk_wake {
	struct bk_loop *loop;
	struct loop_task task;
};

struct bk_loop *
node_loop_new(struct node *n)
{
	struct bk_loop *l = sim_checked(calloc(1, sizeof(*l)));

	l->node = n;
	STAILQ_INIT(&l->tasks);
	STAILQ_INIT(&l->laters);
	return (l);
}

void
node_loop_free(struct bk_loop *l)
{
	struct later *later;

	while ((later = STAILQ_FIRST(&l->laters)) != NULL) {
		STAILQ_REMOVE_HEAD(&l->laters, link);
		free(later);
	}
	free(l);
}

void
node_loop_post(struct bk_loop *l, struct loop_task *t)
{
	if (t->queued)
		return;
	t->queued = true;
	STAILQ_INSERT_TAIL(&l->tasks, t, link);
	if (!l->waits)
		return;
	l->waits = false;
	fiber_wake(l->node->loop);
}

void
node_loop_cancel(struct bk_loop *l, struct loop_task *t)
{
	if (t->queued)
		STAILQ_REMOVE(&l->tasks, t, loop_task, link);
	t->queued = false;
}

static void
run_tasks(struct bk_loop *l)
{
	struct loop_task *t, *last = NULL;

	STAILQ_FOREACH(t, &l->tasks, link)
		last = t;
	while (!l->node->dead && (t = STAILQ_FIRST(&l->tasks)) != NULL) {
		STAILQ_REMOVE_HEAD(&l->tasks, link);
		t->queued = false;
		t->fn(t->arg); /* This call may free both t and last. */
		if (t == last)
			break;
	}
}

/* Run the deferred callbacks. Any callback that they defer in turn runs at the
 * end of the next iteration. */
static void
run_laters(struct bk_loop *l)
{
	struct laters now = STAILQ_HEAD_INITIALIZER(now);
	struct later *later;

	STAILQ_CONCAT(&now, &l->laters);
	while ((later = STAILQ_FIRST(&now)) != NULL) {
		STAILQ_REMOVE_HEAD(&now, link);
		if (!l->node->dead)
			later->cb(later->arg);
		free(later);
	}
}

void
node_loop_run_until(struct bk_loop *l, const bool *done)
{
	l->node->loop = fiber_current();
	while (!*done && !l->node->dead) {
		if (STAILQ_EMPTY(&l->tasks) && STAILQ_EMPTY(&l->laters)) {
			l->waits = true;
			(void)fiber_wait(l, INT64_MAX);
			l->waits = false;
			continue;
		}
		run_tasks(l);
		run_laters(l);
	}
}

void
node_loop_run(struct bk_loop *l)
{
	bool never = false;

	node_loop_run_until(l, &never);
}

int64_t
bk_clock_now(void)
{
	struct node *n = node_current();

	return (n != NULL ? sim_now(n->sim) : 0);
}

int64_t
bk_clock_coarse(void)
{
	return (bk_clock_now());
}

/* Timers. */

struct bk_timer *
bk_timer_new(struct bk_loop *l, bk_timer_cb *cb, void *arg)
{
	struct bk_timer *t = sim_checked(calloc(1, sizeof(*t)));

	t->loop = l;
	t->task.fn = cb;
	t->task.arg = arg;
	return (t);
}

static void
timer_due(void *arg)
{
	struct bk_timer *t = arg;

	node_loop_post(t->loop, &t->task);
}

void
bk_timer_set(struct bk_timer *t, int64_t delay_ns)
{
	bk_timer_stop(t);
	sim_event_set(t->loop->node->sim, &t->event, delay_ns, timer_due, t);
}

void
bk_timer_stop(struct bk_timer *t)
{
	sim_event_stop(&t->event);
	node_loop_cancel(t->loop, &t->task);
}

void
bk_timer_free(struct bk_timer *t)
{
	if (t == NULL)
		return;
	bk_timer_stop(t);
	free(t);
}

/* A simulated loop wakes without delay, so polling changes nothing. */
void
bk_loop_poll(struct bk_loop *l, int64_t duration)
{
	(void)l;
	(void)duration;
}

int
bk_loop_later(struct bk_loop *l, bk_timer_cb *cb, void *arg)
{
	struct later *later = sim_checked(calloc(1, sizeof(*later)));

	later->cb = cb;
	later->arg = arg;
	STAILQ_INSERT_TAIL(&l->laters, later, link);
	return (0);
}

void
bk_loop_later_cancel(struct bk_loop *l, bk_timer_cb *cb, const void *arg)
{
	struct later *later, *next;

	STAILQ_FOREACH_SAFE(later, &l->laters, link, next) {
		if (later->cb != cb || later->arg != arg)
			continue;
		STAILQ_REMOVE(&l->laters, later, later, link);
		free(later);
	}
}

/* Wake-ups. */

struct bk_wake *
bk_wake_new(struct bk_loop *l, bk_timer_cb *cb, void *arg)
{
	struct bk_wake *w = sim_checked(calloc(1, sizeof(*w)));

	w->loop = l;
	w->task.fn = cb;
	w->task.arg = arg;
	return (w);
}

void
bk_wake_up(struct bk_wake *w)
{
	node_loop_post(w->loop, &w->task);
}

void
bk_wake_free(struct bk_wake *w)
{
	node_loop_cancel(w->loop, &w->task);
	free(w);
}

/* Listeners do nothing, because node_conn.c creates the connections. */

struct bk_listener *
bk_listener_new(struct bk_loop *l, int fd, void (*accepted)(void *arg, int fd),
    void *arg)
{
	(void)l;
	(void)fd;
	(void)accepted;
	(void)arg;
	return (NULL);
}

void
bk_listener_free(struct bk_listener *l)
{
	(void)l;
}

void
bk_listener_drain(struct bk_listener *l)
{
	(void)l;
}

void
bk_listener_pause(struct bk_listener *l, bool pause)
{
	(void)l;
	(void)pause;
}

void
bk_notify(const char *state)
{
	(void)state;
}
