/* drain.h - ends a run with --drain once its subscriptions have nothing left. */
#ifndef SUB_DRAIN_H
#define SUB_DRAIN_H

#include "hub-sub/run.h"

/* started(r) must return true if every known topic has been subscribed to. Return
 * NULL with errno on failure. */
struct drain *drain_new(struct run *r, bool (*started)(const struct run *r));
/* Free a drain, which may be NULL. */
void drain_free(struct drain *d);
/* Note that a topic has unfinished messages. */
void drain_expect(struct topic *t);

#endif
