/*
 * notice.c - reports unreadable and lost messages, both as a diagnostic and to
 * the subscriber (see bk-wire(7)). Hedwig's protocol has no such notification,
 * so Apache's clients see only a gap in the message ids.
 */
#include "hub-relay/delivery/deliver_impl.h"

#include <inttypes.h>
#include <stdio.h>

/* After this many failed reads, warn the subscriber even if the error may be
 * transient. */
#define FAILURES_MAX 5

void
notice_send(const struct deliver *d, struct client *c, uint32_t topic,
    uint32_t subscriber, const char *text, uint64_t skipped)
{
	client_respond(c,
	    &(struct bk_hub_response){.code = BK_HUB_UNEXPECTED,
		.text = bk_text_bytes(text),
		.topic = topics_name(d->topics, topic),
		.subscriber = intern_text(d->hub->names, subscriber),
		.last = skipped});
}

static void
send_notice(const struct attachment *a, const char *text, uint64_t skipped)
{
	if (a->is_native)
		notice_send(a->deliver, a->client, a->topic, a->subscriber,
		    text, skipped);
}

void
attachment_report_unreadable(struct attachment *a, uint64_t id,
    enum bk_status status)
{
	struct deliver *d = a->deliver;
	struct bk_bytes topic = topics_name(d->topics, a->topic);
	const char *cause = log_error(d->log);
	char why[200];

	if (status == BK_ENOMEM || cause[0] == '\0')
		cause = bk_status_text(status);
	(void)snprintf(why, sizeof(why),
	    "message %" PRIu64 " cannot be read: %s", id, cause);
	bk_log_ratelimited(&d->unreadable, bk_now(d->hub->runtime->env),
	    BK_LOG_WARNING, "topic %.*s: %s", (int)topic.len,
	    (const char *)topic.data, why);
	if (a->failures == FAILURES_MAX ||
	    (++a->failures < FAILURES_MAX && !log_is_damage(status)))
		return;
	a->failures = FAILURES_MAX;
	send_notice(a, why, 0);
}

void
attachment_report_loss(const struct attachment *a, uint64_t first,
    uint64_t last)
{
	struct deliver *d = a->deliver;
	struct bk_bytes topic = topics_name(d->topics, a->topic);
	char why[200];

	/* A transient attachment that reads past an unfinished job cannot expect the
	 * finished messages that follow it. */
	first = attachment_next_unfinished(a, first);
	if (a->is_transient &&
	    d->events.next_needed(d->arg, a->topic, 0) < first)
		first = d->events.next_needed(d->arg, a->topic, first);
	if (first > last) {
		/* The subscriber may be waiting for one of these ids. */
		if (a->is_transient)
			send_notice(a, "", last);
		return;
	}
	(void)snprintf(why, sizeof(why),
	    "skipping message ids %" PRIu64 " to %" PRIu64 ": they "
	    "were not found in storage, so any messages with "
	    "these ids are lost",
	    first, last);
	bk_log(BK_LOG_WARNING, "topic %.*s: %s", (int)topic.len,
	    (const char *)topic.data, why);
	send_notice(a, why, last);
}

void
notice_gap(struct attachment *a, uint64_t last)
{
	/* Report nothing if the attachment is already past the missing ids, or
	 * if its connection has closed. The hub stops sending to a closed
	 * connection, so ids can then be missing although no message was
	 * lost. */
	if (last < a->next || client_out(a->client) == NULL)
		return;
	attachment_report_loss(a, a->next, last);
	window_jump(a, last + 1);
	attachment_skipped(a);
}

void
deliver_notice_all(struct deliver *d, const char *text)
{
	for (uint32_t i = 1; i <= d->used; i++)
		if (attachment_at(d, i)->client != NULL)
			send_notice(attachment_at(d, i), text, 0);
	idle_notice_all(d, text);
}
