/*
 * assignment.h - tracks the received messages that finish individually, in any order.
 * While hub-sub is disconnected, another process may get such a message.
 */
#ifndef SUB_ASSIGNMENT_H
#define SUB_ASSIGNMENT_H

#include "client/worker/job.h"
#include "hub-sub/subscribe/topic.h"

/* Start tracking a message on behalf of `owner`. */
void assignment_begin(struct topic *t, uint64_t id, void *owner);
/* Return the owner of a message, or NULL if it has none. */
void *assignment_owner(const struct topic *t, uint64_t id);
/* Report an outcome to the hub at the end of this loop iteration. */
void assignment_report(struct topic *t, const struct bk_hub_outcome *o);
/* Send the reported outcomes at once. */
void assignment_flush(struct topic *t);
/* Report a message's last outcome in this process, and forget its owner. Unless the
 * kind is BK_OUTCOME_DONE, the message stays unacknowledged. */
void assignment_end(struct topic *t, const struct bk_hub_outcome *o);
/* Return true if a tracked message of the topic is unfinished. */
bool assignment_any(const struct topic *t);
/* Return true if the hub stores the try counts and retry delays of the outcomes. */
bool assignment_is_stored(const struct topic *t);

/* Return the attachment number of the topic's subscription. The number changes
 * each time hub-sub resubscribes, for example after a lost connection. */
uint32_t assignment_attachment(const struct topic *t);
/* Return whether hub-sub may still process the message `id`. *attachment is the
 * value that assignment_attachment() had when the message was last known to be
 * assigned to this process. It is updated if that is still so. */
enum bk_assignment assignment_check(const struct topic *t, uint64_t id,
    uint32_t *attachment);

#endif
