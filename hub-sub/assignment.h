/*
 * assignment.h - decides whether a received message is still assigned to this
 * process. While hub-sub is disconnected, another process may get the message.
 */
#ifndef SUB_ASSIGNMENT_H
#define SUB_ASSIGNMENT_H

#include "hub-sub/run.h"

enum assignment {
	ASSIGNMENT_HELD,
	/* hub-sub cannot tell until it has reconnected whether the message is
	 * still assigned to it. */
	ASSIGNMENT_UNKNOWN,
	ASSIGNMENT_CONSUMED, /* the subscription has moved past the message */
	ASSIGNMENT_LOST,     /* another process may have the message now */
};

/* Return the attachment number of the topic's subscription. The number changes
 * each time hub-sub resubscribes, for example after a lost connection. */
uint32_t assignment_attachment(const struct topic *t);
/* Return true if the message `id` may now be assigned to another process, so
 * that assignment_check() would return ASSIGNMENT_LOST. */
bool assignment_is_lost(const struct topic *t, uint64_t id);
/* Return whether hub-sub may still process the message `id`. *attachment is the
 * value that assignment_attachment() had when the message was last known to be
 * assigned to this process. It is updated if the result is ASSIGNMENT_HELD. */
enum assignment assignment_check(const struct topic *t, uint64_t id,
    uint32_t *attachment);

#endif
