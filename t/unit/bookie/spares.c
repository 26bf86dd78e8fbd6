/*
 * spares.c - tests that the thread that prepares journal segments misses no
 * request.
 */
#include "bk-bookied/journal/spares.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <dlfcn.h>
#include <err.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>

static struct spares *spares;
static atomic_bool is_refilled;
/* Only the thread that prepares segments sets these flags. take_at_unlock makes
 * it call take() when it next releases a mutex. */
static _Thread_local bool take_at_unlock, has_taken;

static bool
has_spare(void)
{
	size_t n;

	(void)spares_capacity(spares, true, &n);
	return (n > SPARES_RESERVE);
}

/* Take a spare segment. This simulates the event loop thread, which can do so
 * whenever the preparing thread has released the lock. */
static void
take(void)
{
	take_at_unlock = false;
	has_taken = true;
	segment_free(spares_take(spares, false, 1));
}

int
pthread_mutex_unlock(pthread_mutex_t *mutex)
{
	union {
		void *symbol;
		int (*call)(pthread_mutex_t *);
	} real = {.symbol = dlsym(RTLD_NEXT, "pthread_mutex_unlock")};
	int result = real.call(mutex);

	if (take_at_unlock)
		take();
	return (result);
}

/* Replace pthread_cond_wait(), which also releases the lock. If take_at_unlock
 * is set, unlocking the mutex calls take(). Taking a segment signals the
 * condition variable, so return at once in that case. Otherwise wait
 * normally. */
int
pthread_cond_wait(pthread_cond_t *cond, pthread_mutex_t *mutex)
{
	static const struct timespec never = {.tv_sec = INT_MAX};

	if (!take_at_unlock)
		return (pthread_cond_timedwait(cond, mutex, &never));
	(void)pthread_mutex_unlock(mutex);
	return (pthread_mutex_lock(mutex));
}

static void
changed(void *arg)
{
	(void)arg;
	if (!has_spare())
		return;
	is_refilled = has_taken;
	take_at_unlock = !has_taken;
}

int
main(void)
{
	char dir[PATH_MAX];
	const char *dirs[] = {dir};
	struct spares_config config = {.dirs = dirs,
	    .ndirs = 1,
	    .size_min = SEGMENT_SIZE_MIN,
	    .size_max = SEGMENT_SIZE_MIN,
	    .size = SEGMENT_SIZE_MIN,
	    .next_epoch = 1,
	    .number = 1,
	    .changed = changed};

	tap_case(
	    "the spares thread notices a segment taken as it becomes idle");
	test_dir_make(dir, sizeof(dir));
	spares = spares_new(&config);
	if (sodium_init() == -1 || spares == NULL || spares_start(spares) == -1)
		err(1, "%s", dir);
	for (int i = 0; i < 6000 && !is_refilled; i++)
		(void)poll(NULL, 0, 10);
	ok(is_refilled,
	    "a segment that is taken as the thread becomes idle is replaced");
	spares_stop(spares);
	spares_free(spares);
	test_dir_remove(dir);
	return (tap_done());
}
