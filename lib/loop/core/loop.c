/*
 * loop.c - the event loop, built on libevent.
 *
 * One iteration waits for events, runs their callbacks, and then runs the
 * callbacks deferred with bk_loop_later(). A callback that is deferred during
 * that last step runs in the next iteration, which then does not block.
 */
#include "loop/core/loop.h"

#include "base/array.h"
#include "base/log/log.h"
#include "env/fiber.h"

#include <assert.h>
#include <errno.h>
#include <event2/event.h>
#include <sched.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

#define ARM_MAX (86400 * BK_SECOND)
#define NS_PER_US 1000

struct later {
	bk_timer_cb *cb; /* NULL if the callback was canceled. */
	void *arg;
};

/* The callbacks deferred during one iteration. */
struct later_queue {
	struct later *items;
	size_t n;
	size_t cap;
};

struct bk_loop {
	struct bk_env
	    env; /* The first member, so that a cast finds the loop. */
	struct event_base *base;
	struct later_queue deferred;
	struct later_queue running;
	int64_t poll_until; /* The end of bk_loop_poll()'s period, or 0. */
	bool stop;
	bool iterating;
};

struct bk_fd {
	struct event *readable;
	struct event *writable;
	int want;
	bk_fd_cb *cb;
	void *arg;
};

struct bk_timer {
	struct event *event;
	int64_t deadline;
	bk_timer_cb *cb;
	void *arg;
};

struct bk_wake {
	struct bk_fd *watch;
	int fd;
	atomic_bool pending;
	bk_timer_cb *cb;
	void *arg;
};

struct bk_signal {
	struct event *event;
	int signo;
	bk_signal_cb *cb;
	void *arg;
};

/* Log libevent's messages at debug level, because libevent also reports its
 * failures through return values. EVENT_LOG_ERR messages are logged as errors,
 * because libevent exits after them. */
static void
on_log(int severity, const char *text)
{
	bk_log(severity == EVENT_LOG_ERR ? BK_LOG_ERROR : BK_LOG_DEBUG,
	    "libevent: %s", text);
}

static void
on_fatal(int error)
{
	(void)error;
	exit(EX_OSERR);
}

void
bk_loop_catch_errors(void)
{
	event_set_log_callback(on_log);
	event_set_fatal_callback(on_fatal);
}

/* libevent exits if it cannot get the three descriptors of a new loop, so check
 * first that they are available. */
static bool
has_descriptors(void)
{
	int fds[3], n = 0;

	while (n < 3 && (fds[n] = eventfd(0, EFD_CLOEXEC)) != -1)
		n++;
	for (int i = 0; i < n; i++)
		(void)close(fds[i]);
	return (n == 3);
}

static int64_t
env_now(struct bk_env *env)
{
	(void)env;
	return (bk_clock_now());
}

static struct bk_timer *
env_timer_new(struct bk_env *env, bk_timer_cb *cb, void *arg)
{
	return (bk_timer_new((struct bk_loop *)env, cb, arg));
}

static bool
env_run_until(struct bk_env *env, const bool *done, int64_t deadline)
{
	return (bk_loop_run_until((struct bk_loop *)env, done, deadline));
}

static const struct bk_env_ops env_ops = {
    .now = env_now,
    .timer_new = env_timer_new,
    .timer_set = bk_timer_set,
    .timer_stop = bk_timer_stop,
    .timer_free = bk_timer_free,
    .run_until = env_run_until,
};

struct bk_loop *
bk_loop_new(void)
{
	struct bk_loop *loop;

	if (!has_descriptors() || (loop = calloc(1, sizeof(*loop))) == NULL)
		return (NULL);
	loop->env.ops = &env_ops;
	loop->base = event_base_new();
	if (loop->base == NULL) {
		free(loop);
		errno = ENOMEM;
		return (NULL);
	}
	return (loop);
}

struct event_base *
bk_loop_base(struct bk_loop *loop)
{
	return (loop->base);
}

struct bk_env *
bk_loop_env(struct bk_loop *loop)
{
	return (&loop->env);
}

int64_t
bk_clock_now(void)
{
	struct timespec ts;

	(void)clock_gettime(CLOCK_MONOTONIC, &ts); /* This cannot fail. */
	return (ts.tv_sec * BK_SECOND + ts.tv_nsec);
}

int64_t
bk_clock_coarse(void)
{
	struct timespec ts;

	/* clock_gettime() cannot fail with these arguments. */
	(void)clock_gettime(CLOCK_MONOTONIC_COARSE, &ts);
	return (ts.tv_sec * BK_SECOND + ts.tv_nsec);
}

/* The functions below run and stop the loop. */

static void
run_later(struct bk_loop *loop)
{
	struct later_queue q = loop->deferred;
	struct later item;

	loop->deferred = loop->running;
	loop->running = q;
	for (size_t i = 0; i < loop->running.n; i++) {
		item = loop->running.items[i];
		if (item.cb != NULL)
			item.cb(item.arg);
	}
	loop->running.n = 0;
}

static int
iterate(struct bk_loop *loop)
{
	int flags = EVLOOP_ONCE | EVLOOP_NO_EXIT_ON_EMPTY;
	int result;

	/* A callback has called a blocking function if this fails. */
	assert(!loop->iterating);
	if (loop->poll_until != 0 && bk_clock_now() >= loop->poll_until)
		loop->poll_until = 0;
	if (loop->stop || loop->deferred.n > 0 || loop->poll_until != 0)
		flags |= EVLOOP_NONBLOCK;
	/* The client that is polled for may be waiting for this processor. */
	if (loop->poll_until != 0 && loop->deferred.n == 0)
		(void)sched_yield();
	loop->iterating = true;
	result = event_base_loop(loop->base, flags) == -1 ? -1 : 0;
	if (result == 0)
		run_later(loop);
	loop->iterating = false;
	bk_log_tick();
	return (result);
}

void
bk_loop_free(struct bk_loop *loop)
{
	if (loop == NULL)
		return;
	bk_fiber_cancel_all(&loop->env);
	/* Run one last iteration, so that canceled operations such as DNS
	 * queries get their pending callbacks and free their memory. */
	loop->stop = true;
	(void)iterate(loop);
	event_base_free(loop->base);
	free(loop->deferred.items);
	free(loop->running.items);
	free(loop);
}

int
bk_loop_run(struct bk_loop *loop)
{
	int r;

	do
		r = iterate(loop);
	while (r == 0 && !loop->stop);
	loop->stop = false;
	return (r);
}

static void
deadline_passed(void *arg)
{
	*(bool *)arg = true;
}

bool
bk_loop_run_until(struct bk_loop *loop, const bool *done, int64_t deadline)
{
	struct bk_timer *timer = NULL;
	bool late = false;

	if (deadline != BK_FOREVER) {
		timer = bk_timer_new(loop, deadline_passed, &late);
		if (timer == NULL)
			return (*done);
		bk_timer_set(timer, deadline - bk_clock_now());
	}
	while (!*done && !late && iterate(loop) == 0 && !loop->stop)
		continue;
	loop->stop = false;
	bk_timer_free(timer);
	return (*done);
}

void
bk_loop_stop(struct bk_loop *loop)
{
	loop->stop = true;
}

void
bk_loop_poll(struct bk_loop *loop, int64_t duration)
{
	loop->poll_until = bk_clock_now() + duration;
}

/* The functions below defer callbacks to the end of a loop iteration. */

int
bk_loop_later(struct bk_loop *loop, bk_timer_cb *cb, void *arg)
{
	struct later_queue *q = &loop->deferred;

	if (BK_ARRAY_RESERVE(q->items, q->cap, q->n + 1) == -1)
		return (-1);
	q->items[q->n++] = (struct later){cb, arg};
	return (0);
}

static void
cancel_in(struct later_queue *q, bk_timer_cb *cb, const void *arg)
{
	for (size_t i = 0; i < q->n; i++) {
		if (q->items[i].cb == cb && q->items[i].arg == arg)
			q->items[i].cb = NULL;
	}
}

void
bk_loop_later_cancel(struct bk_loop *loop, bk_timer_cb *cb, const void *arg)
{
	cancel_in(&loop->deferred, cb, arg);
	cancel_in(&loop->running, cb, arg);
}

/* The functions below watch file descriptors. */

static void
fd_event(evutil_socket_t fd, short what, void *arg)
{
	struct bk_fd *w = arg;

	w->cb(w->arg, fd, what & EV_READ ? BK_READABLE : BK_WRITABLE);
}

static int
want_event(struct event *event, bool is, bool want)
{
	if (want == is)
		return (0);
	return (want ? event_add(event, NULL) : event_del(event));
}

static int
change_want(struct bk_fd *w, int what)
{
	int is = w->want;

	w->want = what;
	if (want_event(w->readable, is & BK_READABLE, what & BK_READABLE) == -1)
		return (-1);
	return (want_event(w->writable, is & BK_WRITABLE, what & BK_WRITABLE));
}

struct bk_fd *
bk_fd_new(struct bk_loop *loop, int fd, int what, bk_fd_cb *cb, void *arg)
{
	struct bk_fd *w;
	int saved;

	w = calloc(1, sizeof(*w));
	if (w == NULL)
		return (NULL);
	w->cb = cb;
	w->arg = arg;
	w->readable =
	    event_new(loop->base, fd, EV_READ | EV_PERSIST, fd_event, w);
	w->writable =
	    event_new(loop->base, fd, EV_WRITE | EV_PERSIST, fd_event, w);
	if (w->readable == NULL || w->writable == NULL) {
		bk_fd_free(w);
		errno = ENOMEM;
		return (NULL);
	}
	if (change_want(w, what) == -1) {
		saved = errno;
		bk_fd_free(w);
		errno = saved;
		return (NULL);
	}
	return (w);
}

void
bk_fd_want(struct bk_fd *w, int what)
{
	/* Ignore the result. The descriptor is already registered, so changing
	 * its event mask should not fail. */
	(void)change_want(w, what);
}

void
bk_fd_free(struct bk_fd *w)
{
	if (w == NULL)
		return;
	if (w->readable != NULL)
		event_free(w->readable);
	if (w->writable != NULL)
		event_free(w->writable);
	free(w);
}

/* The functions below implement timers. */

static void
timer_arm(struct bk_timer *t, int64_t delay)
{
	struct timeval tv;
	int64_t us;

	/* Limit the delay to ARM_MAX, because a longer one might overflow a
	 * 32-bit time_t. timer_event() rearms the timer for the remaining
	 * time. */
	if (delay > ARM_MAX)
		delay = ARM_MAX;
	us = delay <= 0 ? 0 : (delay + NS_PER_US - 1) / NS_PER_US;
	tv.tv_sec = (time_t)(us / 1000000);
	tv.tv_usec = (suseconds_t)(us % 1000000);
	(void)evtimer_add(t->event, &tv);
}

/* libevent's clock is coarse, so a timer can fire a few milliseconds early. In
 * that case, rearm it for the remaining time. */
static void
timer_event(evutil_socket_t fd, short what, void *arg)
{
	struct bk_timer *t = arg;
	int64_t left = t->deadline - bk_clock_now();

	(void)fd;
	(void)what;
	if (left > 0)
		timer_arm(t, left);
	else
		t->cb(t->arg);
}

struct bk_timer *
bk_timer_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg)
{
	struct bk_timer *t;

	t = calloc(1, sizeof(*t));
	if (t == NULL)
		return (NULL);
	t->event = evtimer_new(loop->base, timer_event, t);
	if (t->event == NULL) {
		free(t);
		errno = ENOMEM;
		return (NULL);
	}
	t->cb = cb;
	t->arg = arg;
	return (t);
}

void
bk_timer_set(struct bk_timer *t, int64_t delay_ns)
{
	int64_t now = bk_clock_now();

	if (delay_ns > BK_FOREVER - now) {
		bk_timer_stop(t);
		return;
	}
	t->deadline = now + delay_ns;
	timer_arm(t, delay_ns);
}

void
bk_timer_stop(struct bk_timer *t)
{
	(void)evtimer_del(t->event);
}

void
bk_timer_free(struct bk_timer *t)
{
	if (t == NULL)
		return;
	event_free(t->event);
	free(t);
}

/* The functions below let other threads wake the loop. */

static void
wake_event(void *arg, int fd, int what)
{
	struct bk_wake *w = arg;
	uint64_t count;

	(void)what;
	if (read(fd, &count, sizeof(count)) == -1)
		return; /* The eventfd's counter is 0: no wake-up is due. */
	atomic_exchange(&w->pending, false);
	w->cb(w->arg);
}

struct bk_wake *
bk_wake_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg)
{
	struct bk_wake *w;

	w = calloc(1, sizeof(*w));
	if (w == NULL)
		return (NULL);
	w->cb = cb;
	w->arg = arg;
	w->fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (w->fd == -1) {
		free(w);
		return (NULL);
	}
	w->watch = bk_fd_new(loop, w->fd, BK_READABLE, wake_event, w);
	if (w->watch == NULL) {
		bk_wake_free(w);
		errno = ENOMEM;
		return (NULL);
	}
	return (w);
}

void
bk_wake_up(struct bk_wake *w)
{
	uint64_t one = 1;

	if (atomic_exchange(&w->pending, true))
		return;
	/* The write fails only if the counter is full, and then the eventfd is
	 * readable anyway. */
	if (write(w->fd, &one, sizeof(one)) == -1)
		return;
}

void
bk_wake_free(struct bk_wake *w)
{
	if (w == NULL)
		return;
	bk_fd_free(w->watch);
	(void)close(w->fd);
	free(w);
}

/* The functions below deliver signals as callbacks. */

static void
signal_event(evutil_socket_t signo, short what, void *arg)
{
	struct bk_signal *s = arg;

	(void)what;
	s->cb(s->arg, signo);
}

struct bk_signal *
bk_signal_new(struct bk_loop *loop, int signo, bk_signal_cb *cb, void *arg)
{
	struct bk_signal *s;

	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return (NULL);
	s->signo = signo;
	s->cb = cb;
	s->arg = arg;
	s->event = evsignal_new(loop->base, signo, signal_event, s);
	if (s->event == NULL || evsignal_add(s->event, NULL) == -1) {
		bk_signal_free(s);
		errno = ENOMEM;
		return (NULL);
	}
	return (s);
}

void
bk_signal_free(struct bk_signal *s)
{
	sigset_t set, before;

	if (s == NULL)
		return;
	/* event_free() restores the signal's previous action. If the signal
	 * arrived at that moment, it could kill the process, so block it until
	 * its action is SIG_IGN. */
	(void)sigemptyset(&set);
	(void)sigaddset(&set, s->signo);
	(void)sigprocmask(SIG_BLOCK, &set, &before);
	if (s->event != NULL)
		event_free(s->event);
	(void)signal(s->signo, SIG_IGN);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	free(s);
}
