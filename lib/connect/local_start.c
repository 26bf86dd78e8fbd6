/*
 * local_start.c - starts the missing local bookies or the local hub. It takes
 * the exclusive lock, checks which daemons are down, spawns them and waits
 * until they are ready.
 */
#include "base/log/log.h"
#include "base/os/thread.h"
#include "connect/local.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#define START_TIMEOUT (30 * BK_SECOND)
#define LOCK_PAUSE (5 * BK_MS)
#define RETRY_PAUSE (100 * BK_MS)
/* Maximum attempts to start one daemon. An attempt can fail because the
 * previous instance is still exiting and holds the lock on the data
 * directory. */
#define TRIES 10

struct launch {
	struct bk_starter *starter;
	int number;
	pid_t pid;
	/* Pipe that reports the result of the current start attempt, or -1 if
	 * none is in progress. */
	int report;
	struct bk_fd *watch;
	int tries;
	int status; /* Exit status of the last attempt, or 0. */
	int error;  /* Why the program could not be executed, or 0. */
};

struct bk_starter {
	struct bk_loop *loop;
	struct bk_local *local;
	struct bk_timer *timer;
	int64_t deadline;
	bool locked;
	struct launch launches[BK_LOCAL_BOOKIES];
	int nlaunches;
	bk_done_cb *done;
	void *arg;
};

static void
end_launch(struct launch *b)
{
	if (b->report == -1)
		return;
	bk_fd_free(b->watch);
	(void)close(b->report);
	b->report = -1;
	b->watch = NULL;
}

static void *
reap(void *arg)
{
	pid_t pid = *(pid_t *)arg;

	free(arg);
	(void)waitpid(pid, NULL, 0);
	return (NULL);
}

/* The child exits when its daemon is ready. The program may run much longer, so a
 * thread keeps the child from remaining a zombie. */
static void
reap_later(pid_t pid)
{
	pid_t *arg = malloc(sizeof(*arg));
	pthread_t thread;

	if (arg == NULL)
		return;
	*arg = pid;
	if (bk_thread_start(&thread, reap, arg) == 0)
		(void)pthread_detach(thread);
	else
		free(arg);
}

void
bk_starter_free(struct bk_starter *st)
{
	if (st == NULL)
		return;
	for (int i = 0; i < st->nlaunches; i++) {
		if (st->launches[i].report != -1)
			reap_later(st->launches[i].pid);
		end_launch(&st->launches[i]);
	}
	if (st->locked)
		/* Ignore a failure to unlock, because closing the file later
		 * also releases the lock. */
		(void)flock(st->local->lock, LOCK_UN);
	bk_timer_free(st->timer);
	free(st);
}

/* Log each daemon that is not running. Bit i of `up` is set if the daemon of
 * st->launches[i] is running. */
static void
report(const struct bk_starter *st, int up)
{
	enum bk_severity severity = up == 0 ? BK_LOG_ERROR : BK_LOG_WARNING;
	const char *dir = st->local->dir;
	char name[16];

	for (int i = 0; i < st->nlaunches; i++) {
		const struct launch *b = &st->launches[i];

		if ((up & 1 << i) != 0)
			continue;
		if (b->error != 0)
			bk_log(severity,
			    "%s%s did not start: cannot run %s in %s: %s",
			    st->local->hub ? "" : "bookie ",
			    bk_local_name(b->number, name),
			    st->local->hub ? "hub-relay" : "bk-bookied", dir,
			    strerror(b->error));
		else if (st->local->hub && b->status == 0)
			bk_log(severity,
			    "hub exited immediately after starting; "
			    "see %s/hub.log",
			    dir);
		else if (st->local->hub)
			bk_log(severity,
			    "hub did not start: exit status %d; see %s/hub.log",
			    b->status, dir);
		else if (b->status == 0)
			bk_log(severity,
			    "bookie %s exited immediately after starting; "
			    "see %s/bookie.log",
			    bk_local_name(b->number, name), dir);
		else
			bk_log(severity,
			    "bookie %s did not start: exit status %d; "
			    "see %s/bookie.log",
			    bk_local_name(b->number, name), b->status, dir);
	}
}

static void
finish(struct bk_starter *st)
{
	bk_done_cb *done = st->done;
	void *arg = st->arg;
	int up = 0;

	for (int i = 0; i < st->nlaunches; i++)
		if (bk_local_is_up(st->local, st->launches[i].number))
			up |= 1 << i;
	report(st, up);
	bk_starter_free(st);
	done(arg, up != 0 ? BK_OK : BK_EUNREACHABLE);
}

/* Once all start attempts have ended, retry the failed daemons after a delay.
 * If there is nothing left to retry, report the result to the caller. */
static void
retry_or_finish(struct bk_starter *st)
{
	bool again = false;

	for (int i = 0; i < st->nlaunches; i++) {
		if (st->launches[i].report != -1)
			return;
		again |= st->launches[i].status != 0 &&
		    st->launches[i].tries < TRIES;
	}
	if (again && bk_clock_now() < st->deadline)
		bk_timer_set(st->timer, RETRY_PAUSE);
	else
		finish(st);
}

static void
on_report(void *arg, int fd, int what)
{
	struct launch *b = arg;
	uint8_t status = EX_OSERR;
	ssize_t n = read(fd, &status, 1);

	(void)what;
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	while (waitpid(b->pid, NULL, 0) == -1 && errno == EINTR)
		continue;
	b->status = n == 1 ? status : EX_OSERR;
	end_launch(b);
	retry_or_finish(b->starter);
}

static void
start_launch(struct launch *b)
{
	struct bk_starter *st = b->starter;

	b->tries++;
	b->status = EX_OSERR;
	b->pid = bk_local_spawn(st->local->dir, b->number, &b->report);
	b->error = b->pid == -1 ? errno : 0;
	if (b->pid == -1)
		return;
	b->watch = bk_fd_new(st->loop, b->report, BK_READABLE, on_report, b);
	if (b->watch == NULL) {
		(void)close(b->report);
		b->report = -1;
	}
}

static bool
take_lock(struct bk_starter *st)
{
	if (!st->locked && flock(st->local->lock, LOCK_EX | LOCK_NB) == 0)
		st->locked = true;
	return (st->locked);
}

static void
step(void *arg)
{
	struct bk_starter *st = arg;

	if (!take_lock(st)) {
		if (bk_clock_now() < st->deadline)
			bk_timer_set(st->timer, LOCK_PAUSE);
		else
			finish(st);
		return;
	}
	for (int i = 0; i < st->nlaunches; i++) {
		struct launch *b = &st->launches[i];

		b->status = 0;
		if (!bk_local_is_up(st->local, b->number))
			start_launch(b);
	}
	retry_or_finish(st);
}

struct bk_starter *
bk_starter_new(struct bk_loop *loop, struct bk_local *l, bk_done_cb *done,
    void *arg)
{
	struct bk_starter *st = calloc(1, sizeof(*st));

	if (st == NULL)
		return (NULL);
	st->loop = loop;
	st->local = l;
	st->done = done;
	st->arg = arg;
	st->deadline = bk_clock_now() + START_TIMEOUT;
	st->nlaunches = l->hub ? 1 : BK_LOCAL_BOOKIES;
	for (int i = 0; i < st->nlaunches; i++) {
		st->launches[i].starter = st;
		st->launches[i].number = l->hub ? BK_LOCAL_HUB : i + 1;
		st->launches[i].report = -1;
	}
	if ((st->timer = bk_timer_new(loop, step, st)) == NULL) {
		free(st);
		return (NULL);
	}
	bk_timer_set(st->timer, 0);
	return (st);
}
