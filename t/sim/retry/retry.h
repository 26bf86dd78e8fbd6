/*
 * retry.h - runs queues of good and bad jobs through outages, with hub-sub's real code,
 * a whole hub and its bookies.
 *
 * The queues also meet rate limits and runs of bad jobs. situations.c bounds the time,
 * the tries and the dead letters. Only the commands are simulated; the jobs run on
 * lib/client/worker/job.c, which libbk also uses.
 */
#ifndef T_RETRY_H
#define T_RETRY_H

#include <stddef.h>
#include <stdint.h>

/* What happens to the jobs, which are numbered from 0. Times are in seconds, and a member
 * that is 0 does not apply. */
struct situation {
	int backlog; /* So many jobs wait at the start. */
	/* So many more arrive, 20 a second from the time `arrive_from` on. */
	int arrivals, arrive_from;
	size_t size;     /* The bytes of each job. */
	bool two_topics; /* The arrivals go to a topic of their own. */

	int outage; /* Every try fails until this time. */
	int bad;    /* So many jobs at the start always fail. */
	int bad_every; /* Each job whose number is a multiple of this always fails. */
	bool fail_once; /* Every first try fails. */
	int quota;  /* The service accepts so many calls in each 10 seconds. */
	int status; /* The exit status of a failure, instead of 1. */
	int64_t duration; /* The ns that a try takes, instead of 5 ms. */

	enum { ONE_WORKER, TWO_WORKERS, SECOND_IS_BROKEN } workers;
	int slots, max_tries, retry_delay;
	int rate;        /* The starts that --rate allows in 10 seconds. */
	int64_t latency; /* The ns between a worker and the hub. */
	int until;       /* The run ends then, or when all jobs have ended. */
};

struct tally {
	int done, dead, failed; /* Jobs, jobs and tries. */
	double last_done;       /* The time of the last success. */
	int overtaken;   /* The tries of a job after that of a later one. */
	char fault[200]; /* A broken invariant, or "". */
};

/* A sole consumer has at least two slots, unless it keeps the order. */
enum mode { SHARED, SOLE, ORDERED, MODES };

/* See t/sim/hubs/retry_run.c. */
void retry_run(const struct situation *s, enum mode mode, struct tally *t);
/* Run all situations, and return the exit status. */
int retry_test(void);

#endif
