/* hub_patterns.c - compares a topic with shell patterns. */
#include "client/hub/hub_patterns.h"

#include "crypto/rights.h"

#include <string.h>

size_t
bk_hub_patterns_count(const char *const *patterns, size_t n,
    struct bk_bytes topic)
{
	char name[BK_TOPIC_MAX + 1];
	size_t count = 0;

	if (topic.len >= sizeof(name) ||
	    memchr(topic.data, '\0', topic.len) != NULL)
		return (0);
	memcpy(name, topic.data, topic.len);
	name[topic.len] = '\0';
	for (size_t i = 0; i < n; i++)
		count += bk_name_matches(patterns[i], name);
	return (count);
}
