/* dead_letter.h - publishes a failed message to the topic of --dead-letter. */
#ifndef SUB_DEAD_LETTER_H
#define SUB_DEAD_LETTER_H

#include "hub-sub/run.h"

/* Return whether the messages of a topic may become dead letters. Those of the
 * dead-letter topic itself may not, because they would loop forever. */
bool dead_letter_allowed(const struct topic *t);
/* Make sure that the dead-letter topic has a subscription, without which the hub
 * may discard its messages. Call this for every message, because an operator may
 * delete the subscription. Return 0, or -1 with errno. */
int dead_letter_retain(const struct run *r, bk_hub_done_cb *cb, void *arg);
/* Publish the message `m` of the topic `t`. exec_published() gets the result and
 * `tag`. Return 0, or -1 with errno. */
int dead_letter_publish(const struct topic *t, const struct bk_hub_message *m,
    void *tag);

#endif
