/* sub_rules.h - how every consumer treats a pattern's topics and an ended subscription. */
#ifndef BK_SUB_RULES_H
#define BK_SUB_RULES_H

#include "client/hub/hub.h"

/* Return the mode for subscribing to a topic. `is_matched` is true if a pattern has brought
 * it. Only the hubs create such subscriptions, so that a deleted one stays deleted. */
static inline enum bk_hub_mode
bk_sub_mode(enum bk_hub_mode wanted, bool is_matched)
{
	return (is_matched ? BK_HUB_ATTACH : wanted);
}

/* Return true if `status` ends a topic without an error. The hubs remove a pattern's idle
 * topics, and announce them again when they are used. */
static inline bool
bk_sub_is_released(enum bk_status status, bool is_matched)
{
	return (status == BK_ENOENTRY && is_matched);
}

/* If an outage has ended a subscription, subscribe again and return true. A consumer does
 * so however long the hubs are down. */
static inline bool
bk_sub_reconnect(struct bk_hub_sub *s, enum bk_status status, bool is_paused)
{
	if (status != BK_EUNREACHABLE)
		return (false);
	bk_hub_sub_retry(s);
	/* The end has cancelled any pending resumption. */
	if (!is_paused)
		bk_hub_sub_resume(s);
	return (true);
}

#endif
