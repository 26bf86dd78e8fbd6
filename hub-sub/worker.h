/*
 * worker.h - the flow control and acknowledgements of --shared. The worker
 * passes messages from the hub client to receive_message() whenever the output or
 * the commands can accept more. It then tells the hub whether each message was
 * acknowledged or is returned unprocessed.
 */
#ifndef SUB_WORKER_H
#define SUB_WORKER_H

#include "hub-sub/run.h"
#include "wire/hedwig/hedwig_consumer.h"

/* Create the state for consuming a shared subscription (--shared). Set
 * r->worker and return 0, or return -1 with errno. */
int worker_start(struct run *r);
/* Free a worker. `w` may be NULL. */
void worker_free(struct worker *w);

/* Accept a message that a hub has assigned to this worker. This is the hub
 * client's message() callback, and `arg` is the struct topic. */
bool worker_receive(void *arg, const struct bk_hub_response *delivery);
/* The hub client's holding() and kept() callbacks. `arg` is the struct topic. */
int worker_holding(void *arg, struct bk_buf *list);
void worker_kept(void *arg, struct bk_bytes ids);
/* Acknowledge a message, and the topic's messages that were passed to the
 * destination before it. */
void worker_acknowledge(struct topic *t, uint64_t id);
/* Report the last outcome of a message that was passed to the destination. */
void worker_conclude(struct topic *t, const struct bk_hub_outcome *o);
/* Return false if a message that was passed to the destination is no longer
 * assigned to this worker, because the hub did not keep it over a reconnect. */
bool worker_holds(const struct topic *t, uint64_t id);
/* Return the queued messages to their hubs. Call this before closing the subscriptions. */
void worker_finish(struct worker *w);

#endif
