/*
 * node_loop.h - the loop of a node, beyond what lib/loop/core/loop.h says: for
 * those who make it run and put things before it.
 */
#ifndef T_NODE_LOOP_H
#define T_NODE_LOOP_H

#include "loop/core/loop.h"
#include "t/sim/cluster/node.h"

/* Something for the loop to do; embedded, zeroed at first. */
struct loop_task {
	STAILQ_ENTRY(loop_task) link;
	bool queued;
	void (*fn)(void *arg);
	void *arg;
};

struct bk_loop *node_loop_new(struct node *n);
void node_loop_free(struct bk_loop *loop);
/* Run, in the fiber that is to be the loop's thread, until the node dies. */
void node_loop_run(struct bk_loop *loop);
/* Go on with it, from within a task, until *done or the node dies. */
void node_loop_turn(struct bk_loop *loop, const bool *done);
/* Have it done in one of the next turns; from anywhere. */
void node_loop_post(struct bk_loop *loop, struct loop_task *t);
void node_loop_forget(struct bk_loop *loop, struct loop_task *t);

#endif
