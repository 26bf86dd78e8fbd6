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

#include <stdbool.h>
#include <stdint.h>

struct ack_tracker; /* a NULL pointer is an empty tracker */

/* Add an outstanding message. Ids must ascend. Return 0, or -1 if out of
 * memory. */
int ack_tracker_add(struct ack_tracker **m, uint64_t id);
/* Mark a message as finished. Return false if it was not outstanding. If the
 * oldest outstanding messages are now finished, set *position to the last of
 * their ids, which the caller acknowledges. Otherwise set *position to 0. */
bool ack_tracker_finish(struct ack_tracker **m, uint64_t id,
    uint64_t *position);
void ack_tracker_free(struct ack_tracker *m);

#endif
