/* loop.c - a simulated clock and event loop. A fiber runs as a timer's callback. */
#include "t/sim/histories/world.h"

#include "base/os/clock.h"
#include "env/context.h"
#include "env/fiber.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define START (1000 * BK_SECOND)
#define EPOCH_MS 1900000000000

struct bk_timer {
	int64_t due;
	bk_timer_cb *cb;
	void *arg;
	struct bk_fiber *
	    *fiber; /* The handle of the fiber that it starts, or NULL. */
	TAILQ_ENTRY(bk_timer) link;
};

/* The shipper watches only its inotify descriptor. */
static struct bk_fd {
	bk_fd_cb *cb;
	void *arg;
	int what;
} watched;

static struct process {
	void (*fn)(void); /* NULL if there is no process. */
	struct bk_context context, caller;
	/* The end of its turn, and the number of calls that it may still make. */
	int64_t end;
	int calls;
	long calls_made;
	bool killed;
} process;

static TAILQ_HEAD(, bk_timer) timers = TAILQ_HEAD_INITIALIZER(timers);
static int64_t now;

#define WRAP(name) typeof(name) __wrap_##name

WRAP(bk_clock_now);
WRAP(bk_wall_ms);
WRAP(bk_timer_new);
WRAP(bk_timer_set);
WRAP(bk_timer_free);
WRAP(bk_fd_new);
WRAP(bk_fd_want);
WRAP(bk_fd_free);
WRAP(bk_fiber_start);
WRAP(bk_fiber_cancel);

void
loop_reset(void)
{
	assert(TAILQ_EMPTY(&timers));
	now = START;
}

void
loop_pass(int64_t ns)
{
	now += ns;
}

static void
fire(struct bk_timer *t)
{
	struct bk_timer copy = *t;

	/* Each callback takes time, so that a busy loop reaches the time limit. */
	now = MAX(now, t->due) + BK_MS / 10;
	t->due = BK_FOREVER;
	if (t->fiber != NULL)
		__wrap_bk_fiber_cancel(t->fiber);
	copy.cb(copy.arg);
}

static void
yield(void)
{
	bk_context_switch(&process.context, &process.caller);
}

bool
loop_dispatch(const bool *done)
{
	while (!*done && !process.killed) {
		struct bk_timer *t, *first = NULL;

		if (watched.what != 0 && disk_has_events()) {
			watched.cb(watched.arg, -1, BK_READABLE);
			continue;
		}
		TAILQ_FOREACH(t, &timers, link)
			if (first == NULL || t->due < first->due)
				first = t;
		if (first == NULL || MAX(now, first->due) > process.end)
			yield();
		else
			fire(first);
	}
	return (*done);
}

long
loop_calls_made(void)
{
	return (process.calls_made);
}

void
loop_count_call(void)
{
	process.calls_made++;
	while (!process.killed && process.calls-- <= 0)
		yield();
}

static void
process_main(void *arg)
{
	(void)arg;
	process.fn();
	process.fn = NULL;
	bk_context_exit(&process.context, &process.caller);
}

void
loop_spawn(void (*fn)(void))
{
	assert(!loop_is_alive());
	process = (struct process){.fn = fn};
	if (bk_context_init(&process.context, process_main, NULL) == -1)
		abort();
}

bool
loop_is_alive(void)
{
	return (process.fn != NULL);
}

void
loop_run(int64_t ns, int calls)
{
	process.end = now + ns;
	process.calls = calls;
	if (loop_is_alive()) {
		bk_context_switch(&process.caller, &process.context);
		if (!loop_is_alive()) {
			bk_context_fini(&process.context);
			return;
		}
	}
	now = MAX(now, process.end);
}

void
loop_kill(void)
{
	process.killed = true;
	loop_run(0, 0);
}

int64_t
__wrap_bk_clock_now(void)
{
	return (now);
}

int64_t
__wrap_bk_wall_ms(void)
{
	return (EPOCH_MS + now / BK_MS);
}

struct bk_timer *
__wrap_bk_timer_new(struct bk_loop *loop, bk_timer_cb *cb, void *arg)
{
	struct bk_timer *t = malloc(sizeof(*t));

	(void)loop;
	assert(t != NULL);
	*t = (struct bk_timer){.due = BK_FOREVER, .cb = cb, .arg = arg};
	TAILQ_INSERT_TAIL(&timers, t, link);
	return (t);
}

void
__wrap_bk_timer_set(struct bk_timer *t, int64_t delay)
{
	t->due = now + MIN(delay, BK_FOREVER - now);
}

void
__wrap_bk_timer_free(struct bk_timer *t)
{
	if (t != NULL)
		TAILQ_REMOVE(&timers, t, link);
	free(t);
}

struct bk_fd *
__wrap_bk_fd_new(struct bk_loop *loop, int fd, int what, bk_fd_cb *cb,
    void *arg)
{
	(void)loop;
	(void)fd;
	watched = (struct bk_fd){cb, arg, what};
	return (&watched);
}

void
__wrap_bk_fd_want(struct bk_fd *fd, int what)
{
	fd->what = what;
}

void
__wrap_bk_fd_free(struct bk_fd *fd)
{
	if (fd != NULL)
		fd->what = 0;
}

enum bk_status
__wrap_bk_fiber_start(struct bk_env *env, struct bk_fiber **handle,
    bk_fiber_fn *fn, void *arg)
{
	struct bk_timer *t = __wrap_bk_timer_new(NULL, fn, arg);

	(void)env;
	t->due = now;
	t->fiber = handle;
	*handle = (struct bk_fiber *)t;
	return (BK_OK);
}

void
__wrap_bk_fiber_cancel(struct bk_fiber **handle)
{
	__wrap_bk_timer_free((struct bk_timer *)*handle);
	*handle = NULL;
}
