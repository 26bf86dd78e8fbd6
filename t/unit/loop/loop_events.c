/*
 * loop_events.c - tests timers, deferred callbacks, wake-ups, signals and
 * descriptor watches.
 */
#include "loop/core/loop.h"
#include "t/lib/tap.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/time.h>
#include <unistd.h>

#define LIMIT (20 * BK_SECOND)

static char trace[64];

static void
note(char c)
{
	size_t n = strlen(trace);

	if (n + 1 < sizeof(trace))
		trace[n] = c;
}

static void
clear(void)
{
	memset(trace, 0, sizeof(trace));
}

static void
set_true(void *arg)
{
	*(bool *)arg = true;
}

static void
on_a(void *arg)
{
	(void)arg;
	note('a');
}

static void
on_b(void *arg)
{
	(void)arg;
	note('b');
}

static bool
wait_for(struct bk_loop *loop, const bool *done)
{
	return (bk_loop_run_until(loop, done, bk_clock_now() + LIMIT));
}

static void
test_timers(struct bk_loop *loop)
{
	bool done = false;
	int64_t begin = bk_clock_now();
	struct bk_timer *end = bk_timer_new(loop, set_true, &done);
	struct bk_timer *a = bk_timer_new(loop, on_a, NULL);
	struct bk_timer *b = bk_timer_new(loop, on_b, NULL);

	tap_case("timers fire in order and never early");
	clear();
	/* Set the timers in firing order, so that a delay between these calls
	 * cannot reorder them. */
	bk_timer_set(b, 1 * BK_MS);
	bk_timer_set(a, 20 * BK_MS);
	bk_timer_set(end, 30 * BK_MS);
	ok(wait_for(loop, &done), "timers fire");
	ok(bk_clock_now() - begin >= 30 * BK_MS, "no timer fires early");
	is_str(trace, "ba", "each timer fires once, in order");

	tap_case("timers can be stopped and reset");
	clear();
	done = false;
	bk_timer_set(a, 1 * BK_MS);
	bk_timer_set(b, BK_FOREVER);
	bk_timer_stop(a);
	bk_timer_set(end, 50 * BK_MS);
	bk_timer_set(end, 1 * BK_MS);
	ok(wait_for(loop, &done), "a timer that was reset fires");
	is_str(trace, "", "stopped and BK_FOREVER timers do not fire");

	done = false;
	ok(!bk_loop_run_until(loop, &done, bk_clock_now() + 5 * BK_MS),
	    "a deadline ends the run");
	bk_timer_free(end);
	bk_timer_free(a);
	bk_timer_free(b);
	bk_timer_free(NULL);
}

struct chain {
	struct bk_loop *loop;
	bool done;
};

static void
defer_more(void *arg)
{
	struct chain *c = arg;

	note('1');
	(void)bk_loop_later(c->loop, set_true, &c->done);
	(void)bk_loop_later(c->loop, on_b, NULL);
	bk_loop_later_cancel(c->loop, on_a, c);
}

static void
test_deferred(struct bk_loop *loop)
{
	struct chain c = {loop, false};

	tap_case("deferred callbacks run in order and can be canceled");
	clear();
	is_int(bk_loop_later(loop, defer_more, &c), 0,
	    "the callback is deferred");
	(void)bk_loop_later(loop, on_b, NULL);
	(void)bk_loop_later(loop, on_a, &c);
	is_str(trace, "", "nothing runs inside the call");
	ok(wait_for(loop, &c.done), "deferred callbacks run without any event");
	is_str(trace, "1bb", "they run in order, except the canceled one");
}

static void
stop_loop(void *arg)
{
	bk_loop_stop(arg);
}

static void
test_stop(struct bk_loop *loop)
{
	bool never = false;

	tap_case("bk_loop_stop() ends the current or next run");
	(void)bk_loop_later(loop, stop_loop, loop);
	is_int(bk_loop_run(loop), 0, "stop ends the current run");
	bk_loop_stop(loop);
	clear();
	(void)bk_loop_later(loop, on_a, NULL);
	is_int(bk_loop_run(loop), 0, "stop ends the next run");
	is_str(trace, "a", "that run makes one iteration");
	(void)bk_loop_later(loop, stop_loop, loop);
	ok(!bk_loop_run_until(loop, &never, BK_FOREVER),
	    "stop ends a run without a deadline");
}

#define WAKES 20000

struct waking {
	struct bk_wake *wake;
	_Atomic int given;
	int taken;
	bool done;
};

static void
on_wake(void *arg)
{
	struct waking *w = arg;

	w->taken = w->given;
	w->done = w->taken == WAKES;
}

static void *
wake_often(void *arg)
{
	struct waking *w = arg;

	for (int i = 0; i < WAKES; i++) {
		w->given++;
		bk_wake_up(w->wake);
	}
	return (NULL);
}

static void
test_wake(struct bk_loop *loop)
{
	struct waking w = {0};
	pthread_t thread;

	tap_case("the last wake-up from another thread is not lost");
	w.wake = bk_wake_new(loop, on_wake, &w);
	if (pthread_create(&thread, NULL, wake_often, &w) != 0)
		abort();
	ok(wait_for(loop, &w.done), "the loop sees the last wake-up");
	(void)pthread_join(thread, NULL);
	bk_wake_free(w.wake);
	bk_wake_free(NULL);
}

static void
on_signal(void *arg, int signo)
{
	*(bool *)arg = signo == SIGUSR1;
}

static void
test_signals(struct bk_loop *loop)
{
	bool done = false;
	struct bk_signal *s = bk_signal_new(loop, SIGUSR1, on_signal, &done);

	tap_case("a signal is delivered by the loop and ignored afterwards");
	(void)raise(SIGUSR1);
	ok(!done, "a signal waits for the loop");
	ok(wait_for(loop, &done), "the loop delivers the signal");
	bk_signal_free(s);
	bk_signal_free(NULL);
	(void)raise(SIGUSR1);
	ok(signal(SIGUSR1, SIG_IGN) == SIG_IGN,
	    "the signal is ignored after bk_signal_free()");
}

static void
on_fd(void *arg, int fd, int what)
{
	(void)fd;
	note(what == BK_READABLE ? 'r' : 'w');
	*(bool *)arg = true;
}

static void
test_descriptors(struct bk_loop *loop)
{
	bool done = false;
	struct bk_fd *r;
	struct bk_fd *w;
	int p[2];
	int file;

	tap_case("a descriptor watch reports the requested events");
	if (pipe(p) == -1)
		abort();
	clear();
	r = bk_fd_new(loop, p[0], BK_READABLE, on_fd, &done);
	ok(!bk_loop_run_until(loop, &done, bk_clock_now() + BK_MS),
	    "an empty pipe is not readable");
	w = bk_fd_new(loop, p[1], 0, on_fd, &done);
	ok(!bk_loop_run_until(loop, &done, bk_clock_now() + BK_MS),
	    "a watch without events does not call back");
	bk_fd_want(w, BK_WRITABLE);
	ok(wait_for(loop, &done), "an empty pipe is writable");
	bk_fd_want(w, 0);
	done = false;
	ok(write(p[1], "x", 1) == 1 && wait_for(loop, &done),
	    "a pipe with data is readable");
	bk_fd_free(w);
	bk_fd_free(r);
	bk_fd_free(NULL);
	(void)close(p[0]);
	(void)close(p[1]);

	file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
	errno = 0;
	ok(bk_fd_new(loop, file, BK_READABLE, on_fd, &done) == NULL &&
		errno == EPERM,
	    "a regular file cannot be watched");
	(void)close(file);
}

static void
on_cpu_used(void *arg, int signo)
{
	(void)signo;
	set_true(arg);
}

/* Send SIGPROF after the process has used this much more processor time, or
 * cancel the signal if `ms` is 0. */
static void
set_cpu_alarm(int ms)
{
	struct itimerval when = {.it_value.tv_usec = (suseconds_t)ms * 1000};

	if (setitimer(ITIMER_PROF, &when, NULL) == -1)
		abort();
}

static void
test_poll(struct bk_loop *loop)
{
	bool busy = false;
	struct bk_signal *s = bk_signal_new(loop, SIGPROF, on_cpu_used, &busy);

	tap_case("the loop polls for the requested time and then sleeps");
	bk_loop_poll(loop, LIMIT);
	set_cpu_alarm(20);
	ok(wait_for(loop, &busy), "a polling loop runs and delivers events");
	busy = false;
	bk_loop_poll(loop, BK_MS);
	set_cpu_alarm(200);
	ok(!bk_loop_run_until(loop, &busy, bk_clock_now() + 400 * BK_MS),
	    "the loop uses no processor time afterwards");
	set_cpu_alarm(0);
	bk_signal_free(s);
}

int
main(void)
{
	struct bk_loop *loop = bk_loop_new();

	test_timers(loop);
	test_deferred(loop);
	test_stop(loop);
	test_wake(loop);
	test_signals(loop);
	test_descriptors(loop);
	test_poll(loop);
	bk_loop_free(loop);
	bk_loop_free(NULL);
	return (tap_done());
}
