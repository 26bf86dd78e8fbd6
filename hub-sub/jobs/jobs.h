/*
 * jobs.h - the destination for messages that can fail: those for a command, and
 * those that a reader acknowledges with --ack=fd:N.
 * lib/client/worker/job.c describes the life of a job.
 */
#ifndef SUB_JOBS_H
#define SUB_JOBS_H

#include "hub-sub/process/reaper.h"
#include "hub-sub/subscribe/session.h"

/* Create the destination. If there is a command, `reaper` must have been started. Return
 * NULL with errno on failure. */
struct destination *jobs_new(struct session *s, const struct options *o,
    struct bk_hubs *hubs, struct reaper *reaper);

#endif
