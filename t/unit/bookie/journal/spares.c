/*
 * spares.c - tests the thread that prepares journal segments.
 */
#include "bk-bookied/journal/spares.h"
#include "bk-bookied/io/disk.h"
#include "t/lib/tap.h"
#include "t/lib/test_dir.h"

#include <dlfcn.h>
#include <err.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <sodium.h>

#define PAUSES_MAX 1000

static struct spares *spares;
static atomic_bool is_growing;
static atomic_int pauses;
static atomic_bool is_refilled;
/* Only the thread that prepares segments sets these flags. take_at_unlock makes
 * it call take() when it next releases a mutex. */
static thread_local bool take_at_unlock, has_taken;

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

/* Stop the clock, so that the pace does not depend on the speed of the disk. */
int
clock_gettime(clockid_t clock, struct timespec *now)
{
	(void)clock;
	*now = (struct timespec){.tv_sec = 1};
	return (0);
}

/* disk_fill() calls this after each write. Simulate a journal that grows slowly. */
int
sync_file_range(int fd, off_t offset, off_t len, unsigned flags)
{
	(void)fd;
	(void)offset;
	(void)len;
	(void)flags;
	if (is_growing)
		spares_count_written(spares, 1);
	return (0);
}

/* pace_wait() calls this to pause. Simulate an append that has to wait. */
int
nanosleep(const struct timespec *duration, struct timespec *left)
{
	(void)duration;
	(void)left;
	if (++pauses > PAUSES_MAX)
		errx(1, "the pause does not end although an append waits");
	spares_request(spares, 0);
	return (0);
}

static void
ignore_change(void *arg)
{
	(void)arg;
}

/* Start a pool that creates segments of `size` bytes in the directory *dir. */
static void
start(const char *const *dir, uint64_t size, void (*on_change)(void *))
{
	struct spares_config config = {.dirs = dir,
	    .ndirs = 1,
	    .size_min = SEGMENT_SIZE_MIN,
	    .size_max = size,
	    .size = size,
	    .next_epoch = 2,
	    .number = 1,
	    .changed = on_change};

	spares = spares_new(&config);
	if (spares_start(spares) == -1)
		err(1, "%s", *dir);
}

static void
test_refill(const char *dir)
{
	tap_case(
	    "the spares thread notices a segment taken as it becomes idle");
	start(&dir, SEGMENT_SIZE_MIN, changed);
	for (int i = 0; i < 6000 && !is_refilled; i++)
		(void)poll(NULL, 0, 10);
	ok(is_refilled,
	    "a segment that is taken as the thread becomes idle is replaced");
	spares_stop(spares);
	spares_free(spares);
}

static void
test_pace(const char *dir)
{
	struct segment *s;

	tap_case(
	    "a segment is zero-filled slowly until an append waits for it");
	is_growing = true;
	start(&dir, UINT64_C(1) << 20, ignore_change);
	for (int i = 0; i < 6000 && !has_spare(); i++)
		(void)poll(NULL, 0, 10);
	spares_stop(spares);
	is_growing = false;
	is_int(pauses, SPARES_RESERVE + 1, "each new segment pauses once");
	while ((s = spares_take(spares, true, 1)) != NULL)
		(void)segment_remove(s);
	spares_free(spares);
}

/* Release a segment of the minimum size to a pool whose new segments are `ratio`
 * times as large. Return whether the pool recycles the segment. */
static bool
is_recycled(const char *dir, uint64_t ratio)
{
	struct segment *s = segment_create(dir, SEGMENT_SIZE_MIN, 1, 1,
	    SEGMENT_VERSION_UNLISTED, NULL, NULL);
	bool found = false;

	if (s == NULL)
		err(1, "%s", dir);
	start(&dir, ratio * SEGMENT_SIZE_MIN, ignore_change);
	spares_release(spares, s);
	spares_stop(spares);
	while ((s = spares_take(spares, true, 1)) != NULL) {
		found = found || s->is_recycled;
		(void)segment_remove(s);
	}
	spares_free(spares);
	return (found);
}

int
main(void)
{
	char dir[PATH_MAX];

	if (sodium_init() == -1)
		errx(1, "cannot initialize libsodium");
	test_dir_make(dir, sizeof(dir));

	tap_case("a growing journal recycles all but its smallest segments");
	is_int(is_recycled(dir, 4), disk_overwrites_in_place(dir),
	    "a segment of a quarter of the new size is recycled");
	ok(!is_recycled(dir, 8), "a smaller segment is removed");

	test_pace(dir);
	test_refill(dir);
	test_dir_remove(dir);
	return (tap_done());
}
