/*
 * bound.c - computes which messages a topic may drop because its subscriptions
 * limit their backlog (Hedwig's message bounds).
 */
#include "hub-relay/subscriptions/bound.h"

#include "wire/hedwig/hedwig.h"

uint64_t
bound_first(const struct topics *t, uint32_t topic)
{
	const struct topic *at = topics_at(t, topic);
	const struct sub *subs = topics_subs(t, topic);
	struct bk_hub_prefs prefs;
	uint64_t bound = 0;
	uint32_t i;

	for (i = 0; i < at->nsubs; i++) {
		if (bk_hub_prefs_decode(topics_prefs(t, &subs[i]), &prefs) !=
			BK_OK ||
		    !prefs.has_bound || prefs.bound == 0)
			return (0);
		if (prefs.bound > bound)
			bound = prefs.bound;
	}
	return (bound != 0 ? topics_count_back(t, topic, bound) : 0);
}

uint64_t
bound_consumed(uint64_t first, uint64_t consumed)
{
	return (first > consumed ? first - 1 : consumed);
}
