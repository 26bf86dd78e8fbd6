/*
 * receive.h - passes a topic's messages to the destination. The functions are
 * callbacks of the hub client, and `arg` is the struct topic.
 */
#ifndef SUB_RECEIVE_H
#define SUB_RECEIVE_H

#include "hub-sub/run.h"

/* Pass a message on, unless --peek omits it or the run is ending. Return false if
 * delivery from the topic must pause. */
bool receive_message(void *arg, const struct bk_hub_response *delivery);
/* Fast path: pass several consecutive message bodies on, and return how many the
 * destination accepted. Messages that need individual handling are left to
 * receive_message(): all messages with --peek or --seal, and the message that
 * reaches --count. */
size_t receive_bodies(void *arg, uint64_t first, const struct bk_bytes *bodies,
    size_t n);
/* Handle a notice that the hub has lost the messages with ids above `received`,
 * up to and including `last`. If --peek is waiting for one of them as its final
 * message, stop now instead of waiting forever. */
void receive_skipped(void *arg, uint64_t received, uint64_t last);

#endif
