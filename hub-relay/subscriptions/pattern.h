/*
 * pattern.h - shell patterns that select topics, limited by a client's
 * permissions.
 *
 * A pattern consists of two globs, and selects the topics that match both. The
 * subscriber chooses `glob`. The other, `grant`, is one of the client's
 * subscribe permissions in the peers file. A client with several such
 * permissions needs one pattern for each.
 */
#ifndef HUB_PATTERN_H
#define HUB_PATTERN_H

#include "base/buf.h"

#include <bsd/sys/queue.h>

/* Maximum number of stored patterns per shard, and also of clients that watch a
 * pattern. The limit bounds the time to create a topic, whose name is compared
 * with every pattern. */
#define PATTERNS_MAX 4096

struct pattern {
	LIST_ENTRY(pattern) next;
	/* The interned subscriber name and preferences of a stored pattern. The
	 * shard, not this module, takes and drops their references. */
	uint32_t subscriber;
	uint16_t prefs;
	uint16_t prefix; /* length of the glob's literal prefix */
	/* Glob of the topics that the subscriber may read; "" means all
	 * topics. */
	const char *grant;
	char glob[];
};
LIST_HEAD(pattern_list, pattern);

/* Return true if `text` is valid as a pattern's `glob` or `grant`: it has at
 * most BK_TOPIC_MAX bytes and contains no NUL. */
bool pattern_text_valid(struct bk_bytes text);
/* Add a pattern to the list. `glob` and `grant` must pass pattern_text_valid(). */
struct pattern *pattern_add(struct pattern_list *l, struct bk_bytes glob,
    struct bk_bytes grant);
void pattern_free(struct pattern *p);
void patterns_fini(struct pattern_list *l);
/* Return the first pattern with these fields, or NULL. */
struct pattern *patterns_find(const struct pattern_list *l, uint32_t subscriber,
    struct bk_bytes glob, struct bk_bytes grant);
bool pattern_matches(const struct pattern *p, struct bk_bytes topic);
/* Return true if any pattern of the list selects the topic. */
bool patterns_match(const struct pattern_list *l, struct bk_bytes topic);
/* Return true if a pattern can select no topic. That is the case if its glob
 * and its grant (the glob of the topics that the subscriber may read) start
 * with conflicting literal text. */
bool pattern_is_empty(const struct pattern *p);
/* Return true if two globs start with conflicting literal text. */
bool globs_are_disjoint(const char *a, const char *b);
/* Return true if the globs are equal, or if `outer` is PREFIX* and contains `inner`. */
bool glob_contains(const char *outer, const char *inner);

#endif
