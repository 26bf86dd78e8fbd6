/*
 * libbk_planned_jobs.c - a worker that follows the plans of its jobs; see t/random/queues/tries.py.
 *
 * usage: libbk_planned_jobs TOPIC SUBSCRIBER THREADS SETTINGS
 *
 * After SIGTERM, the running jobs stay unanswered, so closing must hand them back.
 */
#include "api/bk.h"

#include <err.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define THREADS_MAX 16
#define SLICE_MS 100

static struct bk_worker *worker;
static atomic_bool is_stopped;

static void
must(int result)
{
	if (result != BK_OK)
		errx(1, "%s: %s", bk_strerror(result), bk_error());
}

static void
record(const char *event, const struct bk_job *job)
{
	const struct bk_details *d = job->details;
	const char *tag = "";
	struct timespec now;

	for (size_t i = 0; i < d->header_count; i++)
		if (strcmp(d->headers[i].name, "tag") == 0)
			tag = d->headers[i].value;
	clock_gettime(CLOCK_REALTIME, &now);
	printf("\n%s %lld %s %" PRIu64 " %" PRIu64 " %s %.*s .\n", event,
	    now.tv_sec * 1000LL + now.tv_nsec / 1000000, d->topic, job->id,
	    d->tries, tag, (int)job->size, (const char *)job->data);
	if (fflush(stdout) != 0)
		err(1, "standard output");
}

static bool
has_action(const struct bk_job *job, const char *action)
{
	const char *before = strchr(job->data, ' '), *next;

	if (before == NULL)
		errx(1, "job %" PRIu64 " has no plan", job->id);
	for (uint64_t n = 1; n < job->details->tries; n++)
		if ((next = strchr(before + 1, ',')) != NULL)
			before = next;
	return (strncmp(before + 1, action, strlen(action)) == 0);
}

static int
finish_after(int ms, const char *event, const struct bk_job *job)
{
	for (; ms > 0; ms -= SLICE_MS) {
		if (is_stopped)
			return (BK_OK);
		(void)poll(NULL, 0, SLICE_MS);
	}
	record(event, job);
	return (bk_finish(worker, job->receipt));
}

static int
handle(const struct bk_job *job)
{
	record("started", job);
	if (has_action(job, "crash"))
		(void)raise(SIGKILL);
	if (has_action(job, "fail"))
		return (bk_retry(worker, job->receipt, -1, "planned failure"));
	if (has_action(job, "postpone"))
		return (bk_retry(worker, job->receipt, 300, NULL));
	if (has_action(job, "reject"))
		return (bk_reject(worker, job->receipt, "planned rejection"));
	if (has_action(job, "hang"))
		return (finish_after(8000, "overran", job));
	return (
	    finish_after(has_action(job, "slow") ? 300 : 0, "finished", job));
}

static void *
serve(void *arg)
{
	while (!is_stopped) {
		const struct bk_job *job;
		int result = bk_take(worker, SLICE_MS, &job);

		if (result == BK_AGAIN)
			continue;
		must(result);
		if ((result = handle(job)) != BK_STALE)
			must(result);
	}
	return (arg);
}

int
main(int argc, char **argv)
{
	long count = argc == 5 ? strtol(argv[3], NULL, 10) : 0;
	pthread_t threads[THREADS_MAX];
	struct bk_connection *c;
	sigset_t signals;
	int received;

	if (count < 1 || count > THREADS_MAX)
		errx(64, "expected TOPIC SUBSCRIBER THREADS SETTINGS");
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	pthread_sigmask(SIG_BLOCK, &signals, NULL);
	must(bk_connect(NULL, &c));
	must(bk_work(c, argv[1], argv[2],
	    strchr(argv[1], '*') != NULL ? BK_PATTERN : 0, argv[4], &worker));
	for (long i = 0; i < count; i++)
		if (pthread_create(&threads[i], NULL, serve, NULL) != 0)
			errx(1, "cannot create a thread");
	sigwait(&signals, &received);
	is_stopped = true;
	for (long i = 0; i < count; i++)
		pthread_join(threads[i], NULL);
	must(bk_worker_close(worker));
	bk_disconnect(c);
	return (0);
}
