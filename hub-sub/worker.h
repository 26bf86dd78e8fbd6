/*
 * worker.h - the flow control and acknowledgements of --shared. The worker
 * passes messages from the hub client to topic_take() whenever the output or
 * the commands can accept more. It then tells the hub whether each message was
 * acknowledged or is returned unprocessed.
 */
#ifndef SUB_WORKER_H
#define SUB_WORKER_H

#include "hub-sub/run.h"

/* Create the state for consuming a shared subscription (--shared). Return NULL
 * with errno on failure. */
struct worker *worker_new(struct run *r);
/* Free a worker. `w` may be NULL. */
void worker_free(struct worker *w);

/* Accept a message that a hub has assigned to this worker. This is the hub
 * client's message() callback, and `arg` is the struct topic. */
bool worker_receive(void *arg, const struct bk_hub_response *delivery);
/* Acknowledge one message. If `earlier` is true, also acknowledge the topic's
 * messages that were passed to the sink before it. */
void worker_acknowledge(struct topic *t, uint64_t id, bool earlier);
/* Return whether a message that was passed to the sink is still assigned to
 * this worker. An assignment ends with the connection, but the hub may assign
 * the message again after the reconnect. */
bool worker_holds(const struct topic *t, uint64_t id);
/* Forget a message that was passed to the sink and is no longer assigned to
 * this worker. */
void worker_forget(const struct topic *t, uint64_t id);
/* At the end of this loop iteration, process the queued messages and send the
 * pending acknowledgements and returns to the hubs. Call this when the sink can
 * accept messages again or hub-sub is ending. */
void worker_schedule(struct worker *w);
/* Return the queued messages to their hubs, and send all pending
 * acknowledgements. Call this before closing the subscriptions. */
void worker_finish(struct worker *w);

#endif
