/* condition.c - interrupters, and the waits that they end. */
#include "api/connection/condition.h"

#include "api/connection/api.h"
#include "base/os/thread.h"

#include <errno.h>
#include <limits.h>
#include <linux/futex.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* The bits of an interrupter's futex: a flag, and a count of wake-ups. */
#define IS_SET 1U
#define ONE_WAKEUP 2U

struct bk_interrupter {
	_Atomic uint32_t futex;
};

struct bk_sleeper {
	struct bk_interrupter *interrupter;
	LIST_ENTRY(bk_sleeper) link;
};

static thread_local struct bk_interrupter *current;

static void
wake_futex(struct bk_interrupter *i)
{
	(void)syscall(SYS_futex, &i->futex, FUTEX_WAKE_PRIVATE, INT_MAX, NULL,
	    NULL, 0);
}

int
bk_interrupter_new(struct bk_interrupter **interrupter)
{
	if ((*interrupter = calloc(1, sizeof(**interrupter))) == NULL)
		return (bk_api_fail(bk_api_why(), BK_SYSTEM, "out of memory"));
	return (BK_OK);
}

void
bk_interrupter_free(struct bk_interrupter *interrupter)
{
	if (current == interrupter)
		current = NULL;
	free(interrupter);
}

struct bk_interrupter *
bk_interrupter_use(struct bk_interrupter *interrupter)
{
	struct bk_interrupter *previous = current;

	current = interrupter;
	return (previous);
}

void
bk_interrupt(struct bk_interrupter *interrupter)
{
	int saved = errno;

	if (interrupter == NULL)
		return;
	interrupter->futex |= IS_SET;
	wake_futex(interrupter);
	errno = saved;
}

void
bk_interrupter_reset(struct bk_interrupter *interrupter)
{
	if (interrupter != NULL)
		interrupter->futex &= ~IS_SET;
}

bool
bk_is_interrupted(void)
{
	return (current != NULL && (current->futex & IS_SET) != 0);
}

void
bk_condition_init(struct bk_condition *c)
{
	bk_cond_init(&c->plain);
	LIST_INIT(&c->sleepers);
}

void
bk_condition_fini(struct bk_condition *c)
{
	(void)pthread_cond_destroy(&c->plain);
}

static int
wait_on_futex(struct bk_condition *c, pthread_mutex_t *lock, int64_t left)
{
	/* On a 32-bit system, struct timespec may differ from the kernel's. */
	const long timeout[] = {(long)(left / BK_SECOND),
	    (long)(left % BK_SECOND)};
	struct bk_sleeper self = {.interrupter = current};
	uint32_t seen = current->futex;

	if ((seen & IS_SET) != 0)
		return (BK_INTERRUPTED);
	LIST_INSERT_HEAD(&c->sleepers, &self, link);
	(void)pthread_mutex_unlock(lock);
	(void)syscall(SYS_futex, &current->futex, FUTEX_WAIT_PRIVATE, seen,
	    left != BK_FOREVER ? timeout : NULL, NULL, 0);
	(void)pthread_mutex_lock(lock);
	LIST_REMOVE(&self, link);
	return (BK_OK);
}

int
bk_condition_wait(struct bk_condition *c, pthread_mutex_t *lock,
    int64_t deadline)
{
	int64_t left =
	    deadline == BK_FOREVER ? BK_FOREVER : deadline - bk_clock_now();

	if (left <= 0)
		return (BK_AGAIN);
	if (current != NULL)
		return (wait_on_futex(c, lock, left));
	if (deadline == BK_FOREVER)
		(void)pthread_cond_wait(&c->plain, lock);
	else
		(void)pthread_cond_timedwait(&c->plain, lock,
		    &(struct timespec){(time_t)(deadline / BK_SECOND),
			(long)(deadline % BK_SECOND)});
	return (BK_OK);
}

static void
wake_sleepers(const struct bk_condition *c)
{
	const struct bk_interrupter *woken = NULL;
	const struct bk_sleeper *s;

	LIST_FOREACH(s, &c->sleepers, link) {
		if (s->interrupter == woken)
			continue;
		s->interrupter->futex += ONE_WAKEUP;
		wake_futex(s->interrupter);
		woken = s->interrupter;
	}
}

void
bk_condition_wake(struct bk_condition *c)
{
	wake_sleepers(c);
	(void)pthread_cond_broadcast(&c->plain);
}

void
bk_condition_wake_and_unlock(struct bk_condition *c, pthread_mutex_t *lock)
{
	wake_sleepers(c);
	(void)pthread_mutex_unlock(lock);
	(void)pthread_cond_broadcast(&c->plain);
}
