/* idle.h - ends a run with --idle-exit once nothing has happened for long enough. */
#ifndef SUB_IDLE_H
#define SUB_IDLE_H

#include "hub-sub/run.h"

/* Return NULL with errno on failure. */
struct idle *idle_new(struct run *r);
/* `idle` may be NULL. */
void idle_free(struct idle *idle);

#endif
