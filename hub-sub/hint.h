/* hint.h - warnings about likely mistakes and skipped messages. */
#ifndef SUB_HINT_H
#define SUB_HINT_H

#include "hub-sub/run.h"

/* Warn about an operand that looks like a command or a file. */
void hint_operands(const struct options *o);
/* Return true if hub-sub must query the topic's subscription before creating or
 * moving it, because a warning may depend on its previous state. */
bool hint_needs_position(const struct topic *t);
/* Call this if the topic has no durable subscription or does not exist. If its
 * name looks like a pattern, suggest --match, at most once per run. */
void hint_no_subscription(const struct topic *t);
/* Warn if --seek, --since or --bound has skipped unacknowledged messages by
 * moving the subscription to the position in this response. */
void hint_moved(const struct topic *t, const struct bk_hub_response *position);
/* On a terminal, warn once that hub-sub is waiting (--wait) for a subscription
 * that is in use (BK_EHELD) or does not exist (BK_ENOENTRY). Do nothing for any
 * other status. `name` is a topic or a pattern. */
void hint_waiting(struct run *r, struct bk_bytes name, enum bk_status status);
/* Warn about a stored filter or bound that the command line does not repeat. */
void hint_inherited(const struct topic *t, const struct bk_hub_prefs *stored);

#endif
