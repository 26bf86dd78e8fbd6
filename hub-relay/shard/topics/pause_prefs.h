/*
 * pause_prefs.h - the pauses in the preferences of subscriptions and patterns.
 *
 * A stored pattern gives its pause to each new topic. A pause or a resume that selects only
 * a part of the pattern is appended to the list `parts` in the pattern's preferences, and
 * the last part that selects a new topic decides.
 */
#ifndef HUB_PAUSE_PREFS_H
#define HUB_PAUSE_PREFS_H

#include "hub-relay/shard/shard_impl.h"

struct pause {
	int64_t ms, at_ms; /* as in bk_hub_prefs */
};

struct pause_part {
	const char *glob,
	    *grant; /* as in struct pattern, but "*" for all topics */
	struct pause pause;
};

struct pause pause_of(const struct shard *s, uint16_t prefs);
/* Return the preferences with this pause as their only one. */
struct bk_hub_prefs pause_replace(const struct shard *s, uint16_t prefs,
    struct pause pause);
void pause_part_put(struct bk_buf *out, const struct pause_part *p);
/* Iterate over a pattern's parts. They are valid until its preferences change. */
struct bk_cursor pause_parts(const struct shard *s, const struct pattern *p);
bool pause_part_next(struct bk_cursor *c, struct pause_part *p);
/* Give a new subscription the pause of its patterns. Return 0, or -1 when out of
 * memory. */
int pause_inherit(struct shard *s, uint32_t topic, uint32_t subscriber);
/* Return true if a new subscription would get the pause that this one has. */
bool pause_is_inherited(const struct shard *s, uint32_t topic,
    const struct sub *sub);

#endif
