/*
 * node.h - a bookie's process inside a simulation: its threads are coroutines
 * that run in simulated time, one at a time, in an order the seed decides. The
 * bookie's own code is linked unchanged: what it asks of the system (threads,
 * clocks, files: see wrap) ends here, of the loop and its connections in
 * node_loop.c and node_conn.c.
 *
 * A process that is killed is not swept away, since its memory could not be
 * given back. Its disk and its network are gone at once instead: every call
 * fails, nothing sleeps any more, and its threads run to their ends.
 */
#ifndef T_NODE_H
#define T_NODE_H

#include "t/sim/sim.h"

#include <bsd/sys/queue.h>

struct image;
struct fiber;
LIST_HEAD(fibers, fiber);

struct node {
	struct sim *sim;
	struct image *disk; /* of its machine; outlives it */
	struct fibers fibers;
	struct fiber *loop;   /* its loop's thread, which sees to the end */
	uint64_t waits;       /* numbers those who wait, for their order */
	int64_t paused_until; /* as by SIGSTOP */
	bool dead;
	int64_t sync_min, sync_max; /* ns that a sync takes */
	unsigned sync_fails;        /* of 1000 */
	unsigned full;              /* kinds of files, SIM_FULL_ */
};

struct node *node_new(struct sim *s, struct image *d);
/* All of its threads must have ended. */
void node_free(struct node *n);
/* Stand still until a time; go on at once if that is over. */
void node_pause(struct node *n, int64_t until);
/* Kill: from outside of the node. Returns when its last thread has ended. */
void node_kill(struct node *n);

/* Who runs now; NULL for the simulation itself. */
struct node *node_current(void);
struct fiber *fiber_current(void);

/* A thread that runs fn(arg), soon. */
struct fiber *fiber_new(struct node *n, void (*fn)(void *arg), void *arg);
/* Let time pass, for others to run; at once in a dead node. */
void fiber_sleep(int64_t ns);
/* Wait for fiber_wake(), at most until a time (INT64_MAX: for ever). Whether it
 * came. what: to be found by. */
bool fiber_wait(const void *what, int64_t until);
void fiber_wake(struct fiber *f);
/* Of those of the current node that wait for what, the first; or NULL. */
struct fiber *fiber_waiting(const struct node *n, const void *what);
/* Wait for the end of a fiber, which is gone then. */
void fiber_join(struct fiber *f);

#endif
