/* state.h - the lowest operations on a run, which nearly every file uses. */
#ifndef SUB_STATE_H
#define SUB_STATE_H

#include "hub-sub/run.h"

/* Shut down hub-sub with this exit status, once the pending messages have been
 * processed or discarded. */
void run_end(struct run *r, int status);
/* Shut down without processing the messages that are still waiting, even if a
 * shutdown is already in progress because --count was reached. */
void run_interrupt(struct run *r);
/* Like run_interrupt(), with an exit status. */
void run_abort(struct run *r, int status);
/* Log the error and shut down. */
void run_out_of_memory(struct run *r);
/* Shut down if all topics have been listed and have ended. */
void run_end_if_no_topics(struct run *r);
/* Report that hub-sub has finished with a topic or a pattern. `status` is 0 on
 * success, and otherwise the exit status for the error. */
void run_topic_ended(struct run *r, int status);
/* With --shared, make worker.c process its queued messages at the end of this
 * loop iteration. Call this when the destination can accept messages again. */
void run_wake_worker(struct run *r);

#endif
