/*
 * ack_tracker.h - turns out-of-order completions into cumulative
 * acknowledgements.
 *
 * The messages of a topic may finish in any order, but the subscription's
 * position may move past a message only when all earlier ones have finished
 * too.
 */
#ifndef SUB_ACK_TRACKER_H
#define SUB_ACK_TRACKER_H

#include <stdint.h>

struct ack_tracker; /* a NULL pointer is an empty tracker */

/* Start tracking a message that is not finished yet. */
void ack_tracker_add(struct ack_tracker **m, uint64_t id, void *owner);
/* Return where the owner of an unfinished message is stored, or NULL if the message
 * is not tracked. */
void **ack_tracker_owner(struct ack_tracker *m, uint64_t id);
/* Mark a message as finished. Return the highest id that can now be acknowledged,
 * because that message and all earlier ones are finished. Return 0 if nothing new
 * can be acknowledged. */
uint64_t ack_tracker_finish(struct ack_tracker **m, uint64_t id);
void ack_tracker_free(struct ack_tracker *m);

#endif
