/* patterns.c - compares a topic with the patterns of --match. */
#include "hub-sub/conf/patterns.h"

#include "client/hub/hub_patterns.h"

size_t
patterns_count(const struct options *o, struct bk_bytes topic)
{
	return (bk_hub_patterns_count(o->patterns, o->npatterns, topic));
}
