/* dead_letter.c - builds, publishes and logs dead letters. */
#include "hub-sub/dead_letter.h"

#include "client/hub/hub_encrypt.h"

#include <inttypes.h>
#include <stdio.h>

#define SUBSCRIBER "dead-letter"

bool
dead_letter_allowed(struct dead_letter_log *log, const struct topic *t)
{
	const char *dead = t->run->o->dead_letter;

	if (dead == NULL)
		return (false);
	if (!bk_bytes_equal(topic_name(t), bk_text_bytes(dead)))
		return (true);
	if (!log->loop_reported)
		bk_log(BK_LOG_WARNING,
		    "%s: failed messages from the dead-letter topic itself "
		    "are retried indefinitely; to avoid this, set "
		    "--dead-letter to a topic that this process does not "
		    "consume",
		    dead);
	log->loop_reported = true;
	return (false);
}

int
dead_letter_retain(const struct run *r, bk_hub_done_cb *cb, void *arg)
{
	return (bk_hub_retain(r->hubs->hub, bk_text_bytes(r->o->dead_letter),
	    bk_text_bytes(SUBSCRIBER), cb, arg));
}

/* Encode the header of a dead letter. The header has the original properties,
 * topic and id. With --seal, it also marks the body as encrypted. The original
 * properties are left out if they might make the header too large. */
static int
encode_header(const struct topic *t, const struct bk_hub_message *m,
    struct bk_buf *header)
{
	struct bk_bytes properties = bk_hub_properties(m->header);
	char id[24];
	struct bk_buf map = {0};
	int r;

	(void)snprintf(id, sizeof(id), "%llu", (unsigned long long)m->id);
	if (properties.len + BK_TOPIC_MAX + 100 > BK_HUB_HEADER_MAX)
		properties.len = 0;
	r = bk_buf_put(&map, properties.data, properties.len);
	if (r == 0)
		r = bk_hub_map_put(&map, bk_text_bytes("dead-topic"),
		    topic_name(t));
	if (r == 0)
		r = bk_hub_map_put(&map, bk_text_bytes("dead-id"),
		    bk_text_bytes(id));
	if (r == 0)
		r = bk_hub_header_put(header, bk_buf_content(&map));
	if (r == 0 && t->run->o->keyring != NULL)
		r = bk_hub_header_put_encrypted(header);
	bk_buf_fini(&map);
	return (r);
}

int
dead_letter_publish(const struct topic *t, const struct bk_hub_message *m,
    void *tag)
{
	const struct options *o = t->run->o;
	struct bk_bytes topic = bk_text_bytes(o->dead_letter);
	struct bk_bytes body = m->body, all;
	struct bk_buf header = {0};
	int r;

	r = encode_header(t, m, &header);
	all = bk_buf_content(&header);
	if (r == 0 && o->keyring != NULL)
		r = bk_hub_encrypt(o->keyring, topic, all, &body);
	if (r == 0)
		r = bk_hub_publish(t->run->hubs->hub, topic, body, all, tag);
	bk_buf_fini(&header);
	return (r);
}

void
dead_letter_log_move(struct dead_letter_log *log, const struct topic *t,
    uint64_t id, uint32_t tries, const char *result)
{
	log->moved++;
	bk_log(BK_LOG_WARNING,
	    "%.*s: message %" PRIu64 ": try %u did not succeed (%s); moved "
	    "the message to dead-letter topic %s (%" PRIu64 " moved in total)",
	    (int)t->len, (const char *)t->name, id, tries, result,
	    t->run->o->dead_letter, log->moved);
}

void
dead_letter_log_error(struct dead_letter_log *log, const struct topic *t,
    uint64_t id, const char *why)
{
	bk_log_ratelimited(&log->errors, bk_clock_now(), BK_LOG_ERROR,
	    "cannot publish to dead-letter topic %s: %s; message %" PRIu64
	    " from topic %.*s stays unacknowledged",
	    t->run->o->dead_letter, why, id, (int)t->len,
	    (const char *)t->name);
}
