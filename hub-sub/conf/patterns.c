/* patterns.c - compares a topic with the patterns of --match. */
#include "hub-sub/conf/patterns.h"

#include "crypto/rights.h"

#include <string.h>

size_t
patterns_count_first(const struct options *o, size_t n, struct bk_bytes topic)
{
	char name[BK_TOPIC_MAX + 1];
	size_t count = 0;

	if (topic.len >= sizeof(name) ||
	    memchr(topic.data, '\0', topic.len) != NULL)
		return (0);
	memcpy(name, topic.data, topic.len);
	name[topic.len] = '\0';
	for (size_t i = 0; i < n; i++)
		count += bk_name_matches(o->patterns[i], name);
	return (count);
}

size_t
patterns_count(const struct options *o, struct bk_bytes topic)
{
	return (patterns_count_first(o, o->npatterns, topic));
}
