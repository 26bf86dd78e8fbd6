/*
 * topic.c - creates a topic when it is first used, together with the subscriptions
 * of the patterns that select it.
 */
#include "hub-relay/shard/shard_impl.h"

#include <assert.h>

uint32_t
shard_topic(struct shard *s, struct bk_bytes name)
{
	uint32_t topic = topics_find(s->topics, name);
	uint64_t floor = topics_floor(s->topics);

	assert(s->state != SHARD_OPENING);
	if (topic == TOPIC_NONE) {
		topic = topics_add(s->topics, name, floor);
		if (topic == TOPIC_NONE)
			return (TOPIC_NONE);
		(void)shard_put(s,
		    &(struct record){.type = REC_TOPIC,
			.topic = topic,
			.name = name,
			.id = floor});
		if (match_topic(s, topic) == -1) {
			shard_fail(s, BK_ENOMEM);
			return (TOPIC_NONE);
		}
	}
	topics_at(s->topics, topic)->idle = false;
	topics_at(s->topics, topic)->active = true;
	return (topic);
}
