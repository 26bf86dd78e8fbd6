/*
 * lmdb_lock.c - the writer lock, which is taken before LMDB's own mutex.
 *
 * LMDB's mutex has no timeout and does not reveal its owner. A process that was
 * stopped inside a write transaction would therefore silently block all other
 * writers. The writer lock is a POSIX record lock instead. A process can poll
 * that lock until a timeout, and can ask the kernel which process holds it.
 */
#include "meta/lmdb/lmdb_lock.h"

#include "base/buf.h"
#include "base/os/proc.h"
#include "loop/core/loop.h"
#include "meta/lmdb/lmdb_store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* The shortest and the longest sleep between attempts to take the writer lock.
 * The sleeps are short because most commits take under 1 ms. */
#define SLEEP_MIN (50 * (BK_MS / 1000))
#define SLEEP_MAX (2 * BK_MS)

/* The offsets of two bytes in the file "writer", which are locked separately
 * with fcntl(). The lock on WRITE_BYTE is the writer lock itself. The lock on
 * QUEUE_BYTE provides fairness: a process must hold it while it waits for
 * WRITE_BYTE. A process that has just released WRITE_BYTE therefore cannot
 * retake it ahead of a process that is already waiting. */
enum { WRITE_BYTE, QUEUE_BYTE };

static int
record_lock(int fd, off_t byte, short type)
{
	struct flock lock = {
	    .l_type = type,
	    .l_whence = SEEK_SET,
	    .l_start = byte,
	    .l_len = 1,
	};
	int r;

	do
		r = fcntl(fd, F_SETLK, &lock);
	while (r == -1 && errno == EINTR);
	return (r);
}

static void
block_signals(sigset_t *mask)
{
	sigset_t held;

	(void)sigemptyset(&held);
	(void)sigaddset(&held, SIGTSTP);
	(void)sigaddset(&held, SIGINT);
	(void)sigaddset(&held, SIGTERM);
	(void)pthread_sigmask(SIG_BLOCK, &held, mask);
}

static bool
try_queue(struct bk_lmdb *store)
{
	if (pthread_mutex_trylock(&store->mutex) != 0)
		return (false);
	if (record_lock(store->writer_fd, QUEUE_BYTE, F_WRLCK) == 0)
		return (true);
	(void)pthread_mutex_unlock(&store->mutex);
	return (false);
}

static bool
try_write(struct bk_lmdb *store)
{
	return (record_lock(store->writer_fd, WRITE_BYTE, F_WRLCK) == 0);
}

static void
leave_queue(struct bk_lmdb *store)
{
	(void)record_lock(store->writer_fd, QUEUE_BYTE, F_UNLCK);
}

/* Call the function `try` until it succeeds or the deadline passes, with
 * growing sleeps between the calls. */
static bool
try_until(struct bk_lmdb *store, bool (*try)(struct bk_lmdb *),
    int64_t deadline)
{
	struct timespec ts = {0, 0};
	int64_t nap = SLEEP_MIN;

	while (!try(store)) {
		if (bk_clock_now() >= deadline)
			return (false);
		ts.tv_nsec = (long)nap;
		(void)nanosleep(&ts, NULL);
		nap = nap * 2 < SLEEP_MAX ? nap * 2 : SLEEP_MAX;
	}
	return (true);
}

bool
bk_lmdb_wait_lock(struct bk_lmdb *store, int64_t limit)
{
	int64_t deadline = bk_clock_now() + limit;
	sigset_t mask;
	bool locked;

	block_signals(&mask);
	if (try_until(store, try_queue, deadline)) {
		locked = try_until(store, try_write, deadline);
		leave_queue(store);
		if (locked) {
			store->mask = mask;
			return (true);
		}
		(void)pthread_mutex_unlock(&store->mutex);
	}
	(void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
	return (false);
}

bool
bk_lmdb_try_lock(struct bk_lmdb *store)
{
	return (bk_lmdb_wait_lock(store, 0));
}

void
bk_lmdb_unlock(struct bk_lmdb *store)
{
	sigset_t mask = store->mask;

	(void)record_lock(store->writer_fd, WRITE_BYTE, F_UNLCK);
	(void)pthread_mutex_unlock(&store->mutex);
	(void)pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

/* Query the locks on the whole file. Return a process that either holds the writer
 * lock or is waiting for it, or 0. */
static pid_t
locking_process(int fd)
{
	struct flock lock = {.l_type = F_WRLCK, .l_whence = SEEK_SET};

	if (fcntl(fd, F_GETLK, &lock) == -1 || lock.l_type == F_UNLCK)
		return (0);
	return (lock.l_pid > 0 ? lock.l_pid : 0);
}

long
bk_lmdb_find_writer(const char *dir)
{
	char path[PATH_MAX];
	pid_t pid;
	int fd;

	(void)snprintf(path, sizeof(path), "%s/writer", dir);
	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return (0);
	pid = locking_process(fd);
	(void)close(fd);
	return (pid);
}

const char *
bk_lmdb_lock_owner(struct bk_lmdb *store)
{
	static thread_local char text[64];
	pid_t pid = locking_process(store->writer_fd);
	struct bk_process p;
	bool is_stopped;

	if (pid == 0)
		return ("another writer");
	is_stopped =
	    bk_proc_stat(pid, &p) && (p.state == 'T' || p.state == 't');
	(void)snprintf(text, sizeof(text), "pid %ld%s", (long)pid,
	    is_stopped ? " (stopped)" : "");
	return (text);
}

void
bk_lmdb_announce(struct bk_lmdb *store, uint64_t zxid)
{
	uint8_t bytes[8];

	bk_be64_put(bytes, zxid);
	/* If this write fails, the other processes still detect the change by
	 * polling. */
	if (pwrite(store->changed_fd, bytes, sizeof(bytes), 0) == -1)
		return;
}
