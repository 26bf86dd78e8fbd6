/*
 * hint.h - warnings about likely mistakes. hub-sub prints them only if standard
 * error is a terminal.
 */
#ifndef SUB_HINT_H
#define SUB_HINT_H

#include "hub-sub/run.h"

/* Return true if a hint depends on the state that the topic's subscription has
 * before hub-sub creates or moves it. */
bool hint_needs_position(const struct topic *t);
/* Report that the topic has no durable subscription. Suggest --match, once, if
 * its name looks like a pattern. */
void hint_no_subscription(const struct topic *t);
/* Report that --since has moved the subscription to the position `consumed`.
 * Warn if that skips unacknowledged messages. */
void hint_moved(const struct topic *t, uint64_t consumed);
/* Say once that --wait is waiting, if the status of the refusal is BK_EHELD or
 * BK_ENOENTRY. `name` is a topic or a pattern. */
void hint_waiting(struct run *r, struct bk_bytes name, enum bk_status status);

#endif
