/*
 * jobs.h - the destination for messages that can fail: those for a command, and
 * those that a reader acknowledges with --ack=fd:N.
 */
#ifndef SUB_JOBS_H
#define SUB_JOBS_H

#include "hub-sub/run.h"

/* Create the destination. Return NULL with errno on failure. */
struct destination *jobs_new(struct run *r);
/* End the try of a message that was written to the reader, as if its command had
 * exited with `status`. Return false if the reader does not have the message. */
bool jobs_conclude(struct topic *t, uint64_t id, int status);
/* Tell the hubs that a planned stop has begun, so that the running tries do not
 * count if this process is killed or disconnected before they end. */
void jobs_withdraw_tries(struct destination *d);
/* Withdraw the unfinished tries that a shutdown leaves behind: all of them after
 * a signal, and otherwise those whose message the reader has not begun to read. */
void jobs_abandon(struct destination *d, bool signalled);
/* Return true while a dead letter is being published. */
bool jobs_are_publishing(const struct destination *d);
/* Handle the result of a publish to the dead-letter topic. */
void jobs_published(void *arg, void *tag, enum bk_status status, uint64_t id);

#endif
