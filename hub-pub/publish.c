/* publish.c - publishes the input and reports which messages were stored. */
#include "hub-pub/publish.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/hub/hub_delayed.h"
#include "client/hub/hub_unique.h"
#include "format/headers.h"
#include "hub-pub/message.h"
#include "tool/async_stdout.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

/* With the bookkeeping for its messages, a window of this size fits into 64 MB. */
#define WINDOW_MAX ((size_t)28 << 20)

struct publish {
	const struct options *o;
	struct bk_hubs *hubs;
	struct bk_ingest *feed;
	struct builder builder; /* builds the messages to publish */
	size_t npending;
	uint64_t nrefused; /* the messages that their topics would not keep */
	bool has_delays;   /* some message has a due time */
	/* True once the hub client exists and the main thread has taken over
	 * signal handling. */
	bool running;
	bool failed; /* a failure has been reported */
	/* True once any publish has ended with a status other than
	 * BK_EUNREACHABLE, so a hub may have stored a message. */
	bool sent;
	bk_done_cb *done; /* called after the last response, or NULL */
	void *done_arg;
	/* With --unique, the only item waits here until the input has ended. */
	struct bk_buf held;
	bool is_holding, has_excess;
	/* The state of the query in may_read(). */
	enum { QUERY_UNSENT, QUERY_SENT, QUERY_PASSED } query;

	/* The message that -o is printing, and the buffers for building it.
	 * Once the hub has stored a message, it is built again from its input
	 * line for this purpose. */
	struct builder printed_builder;
	struct message printed;
	/* The number of the input item from which `printed` was built, counted
	 * from 1, or 0 if no message has been built. */
	uint64_t printed_number;
	struct bk_buf headers;
};

/* The functions below are the callbacks through which the input reader
 * (bk_ingest) publishes messages. */

/* The request is tagged with the item's sequence number, so that on_published() can
 * match the result to the input. Return 0, or -1 with errno. */
static int
send_message(struct publish *p, struct message *m, uint64_t number)
{
	if (message_encrypt(p->o, m) == -1 ||
	    bk_hub_publish_unique(p->hubs->hub, m->topic, m->body, m->header,
		m->due, p->o->unique_key, (void *)(uintptr_t)number) == -1)
		return (-1);
	p->npending++;
	p->has_delays |= m->due.kind != BK_DUE_NOW;
	return (0);
}

/* Publish one piece of input, such as a line. */
static int
add(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *id)
{
	struct publish *p = arg;
	struct bk_bytes payload = item->cut.payload;
	struct message m;
	const char *why;

	(void)ledger_id;
	(void)id;
	if (p->is_holding) {
		p->has_excess = true;
		return (bk_ingest_reject(p->feed, item, UNIQUE_TAKES_ONE));
	}
	if (message_build(&p->builder, payload, &m, &why) == -1)
		return (bk_ingest_reject(p->feed, item, why));
	if (p->o->unique_key != 0) {
		xbuf_put(&p->held, payload.data, payload.len);
		p->is_holding = true;
		return (0);
	}
	if (send_message(p, &m,
		bk_pending_pushed(bk_ingest_pending(p->feed))) == 0)
		return (0);
	if (errno == EMSGSIZE)
		return (bk_ingest_reject(p->feed, item,
		    "the message and its headers exceed the size limit"));
	return (-1);
}

/* Add further input lines to the batch of the last published message, and
 * shorten `more` to the lines that were added. Each line becomes a message body
 * unchanged, so this function is not used with -i, -J, --seal or --unique. */
static void
extend(void *arg, struct bk_payloads *more)
{
	struct publish *p = arg;

	more->count = bk_hub_publish_more(p->hubs->hub, more->items,
	    more->count, bk_buf_content(&p->builder.header),
	    (uintptr_t)bk_pending_pushed(bk_ingest_pending(p->feed)));
	more->bytes = 0;
	for (size_t i = 0; i < more->count; i++)
		more->bytes += more->items[i].len;
	p->npending += more->count;
}

static enum bk_status
send_held(struct publish *p)
{
	struct message m;
	const char *why;

	/* add() has already built the message once. */
	if (message_build(&p->builder, bk_buf_content(&p->held), &m, &why) ==
	    -1)
		return (BK_ENOMEM);
	if (send_message(p, &m, 0) == 0)
		return (BK_OK);
	return (errno == EMSGSIZE ? BK_ETOOBIG : BK_ENOMEM);
}

static void
end(void *arg, bk_done_cb *done, void *done_arg)
{
	struct publish *p = arg;
	enum bk_status status = BK_OK;

	if (p->is_holding && bk_ingest_has_all_input(p->feed))
		status = send_held(p);
	if (p->npending == 0) {
		done(done_arg, status);
		return;
	}
	p->done = done;
	p->done_arg = done_arg;
}

/* Rebuild the oldest pending message from its saved input, so that it can be
 * printed for the -o option. Store it in p->printed. Return false on
 * failure. */
static bool
build_printed(struct publish *p, const struct bk_pending_items *pending)
{
	uint64_t number = bk_pending_popped(pending) + 1;
	const char *why;

	if (p->printed_number == number)
		return (true);
	p->printed_number = 0;
	if (message_build(&p->printed_builder, bk_pending_payload(pending),
		&p->printed, &why) == -1)
		return (false);
	p->printed_number = number;
	return (true);
}

static void
format_token(void *arg, char letter, struct bk_value *v)
{
	struct publish *p = arg;
	const struct bk_pending_items *pending = bk_ingest_pending(p->feed);

	if (letter == 'i') {
		bk_value_int(v, bk_pending_first(pending)->id);
		return;
	}
	if (!build_printed(p, pending))
		return;
	switch (letter) {
	case 't':
		bk_value_bytes(v, p->printed.topic);
		break;
	case 's':
		bk_value_bytes(v, p->printed.body);
		break;
	case 'S':
	case 'R':
		bk_value_int(v, (int64_t)p->printed.body.len);
		break;
	case 'h':
		p->headers.start = p->headers.end = 0;
		xcheck(bk_headers_put_text(p->printed.header, &p->headers));
		bk_value_bytes(v, bk_buf_content(&p->headers));
		break;
	}
}

/* Called when a signal stops hub-pub. Lower the request timeout to the default,
 * BK_HUB_TIMEOUT, so that a long --wait does not delay the exit. */
static void
stop(void *arg)
{
	struct publish *p = arg;

	if (p->running)
		bk_hub_limit_timeout(p->hubs->hub, BK_HUB_TIMEOUT);
}

/* The functions below handle the results and events that the hub client
 * reports. */

static const char *
cause_of(const struct publish *p, enum bk_status status)
{
	if (status == BK_EBADREQ && p->o->unique_key != 0)
		return (BK_HUB_NO_UNIQUE);
	if (status == BK_EBADREQ && p->has_delays)
		return (BK_HUB_NO_DELAYS);
	if (status == BK_EUNSEALED)
		return (
		    "the topic's subscriptions accept only encrypted messages; give the key with --seal KEYFILE");
	return (bk_hubs_status_text(p->hubs, status));
}

static void
fail(struct publish *p, enum bk_status status)
{
	struct bk_bytes name = status == BK_EUNSEALED && p->o->topic == NULL ?
	    bk_hub_published_topic(p->hubs->hub) :
	    bk_text_bytes(p->o->feed.target);

	if (!p->failed)
		bk_log(BK_LOG_ERROR, "%.*s: %s", (int)name.len,
		    (const char *)name.data, cause_of(p, status));
	p->failed = true;
	bk_ingest_failed(p->feed, status);
}

static void
count_responses(struct publish *p, size_t n)
{
	p->npending -= n;
	if (p->npending == 0 && p->done != NULL) {
		p->done(p->done_arg, BK_OK);
		p->done = NULL;
	}
}

static void
mark_stored(const struct bk_pending_items *pending, uintptr_t tag, size_t n,
    uint64_t id)
{
	for (size_t i = 0; i < n; i++) {
		struct bk_pending_item *item = bk_pending_at(pending, tag + i);

		item->stored = true;
		item->id = (int64_t)(id + i);
	}
}

/* Remove the messages that have a result from the front of the pending queue. Those
 * before the number `end` are known to be stored. */
static void
pop_finished(struct publish *p, uint64_t end)
{
	struct bk_pending_items *pending = bk_ingest_pending(p->feed);

	for (;; end++) {
		while (end < bk_pending_pushed(pending) &&
		    bk_pending_at(pending, end)->stored)
			end++;
		bk_ingest_pop_many(p->feed,
		    (size_t)(end - bk_pending_popped(pending)));
		if (end == bk_pending_pushed(pending) ||
		    !bk_pending_at(pending, end)->refused)
			return;
		bk_ingest_pop_refused(p->feed, BK_ENOTKEPT);
	}
}

static void
on_stored(void *arg, uintptr_t tag, size_t n, uint64_t id)
{
	struct publish *p = arg;
	struct bk_pending_items *pending = bk_ingest_pending(p->feed);
	uint64_t first = bk_pending_popped(pending), end = first;

	p->sent = true;
	/* The oldest messages leave the queue at once, and only -o reads their ids. */
	if (tag == (uintptr_t)first && p->o->feed.format == NULL)
		end += n;
	else
		mark_stored(pending, tag, n, id);
	pop_finished(p, end);
	count_responses(p, n);
}

static void
report_not_kept(struct bk_bytes topic)
{
	bk_log(BK_LOG_ERROR,
	    "%.*s: the topic has no subscriber and no retention rule, so it refuses messages; "
	    "first subscribe, run 'hub-pub --keep RULE TOPIC', or give --lossy",
	    (int)topic.len, (const char *)topic.data);
}

/* Handle a message that nobody would get. The run continues, because the input may have
 * other topics, or a subscriber may still come. */
static void
on_refused(struct publish *p, uintptr_t tag)
{
	struct bk_pending_items *pending = bk_ingest_pending(p->feed);

	if (p->nrefused++ == 0)
		report_not_kept(bk_hub_published_topic(p->hubs->hub));
	bk_pending_at(pending, tag)->refused = true;
	pop_finished(p, bk_pending_popped(pending));
}

static void
on_published(void *arg, void *tag, enum bk_status status, uint64_t id)
{
	struct publish *p = arg;

	if (status == BK_OK) {
		on_stored(p, (uintptr_t)tag, 1, id);
		return;
	}
	if (status == BK_ENOTKEPT) {
		on_refused(p, (uintptr_t)tag);
	} else {
		p->sent |= status != BK_EUNREACHABLE;
		fail(p, status);
	}
	count_responses(p, 1);
}

static void
on_predicted(void *arg, enum bk_status status,
    const struct bk_hub_response *response)
{
	struct publish *p = arg;
	const bool cannot_tell = status == BK_ENOENTRY || status == BK_EBADREQ;

	(void)response;
	if (status == BK_OK || cannot_tell) {
		p->query = QUERY_PASSED;
		bk_ingest_resume(p->feed);
	} else if (status == BK_ENOTKEPT) {
		if (p->nrefused == 0)
			report_not_kept(bk_text_bytes(p->o->topic));
		bk_ingest_failed(p->feed, status);
	} else {
		/* The query stores nothing, so its outcome is never in doubt. */
		fail(p, status == BK_EOUTCOME ? BK_EUNREACHABLE : status);
	}
}

/* A pipe's writer, such as hub-sub, may discard its copy of the data once that is read.
 * Therefore ask the hub, before the first read, whether the topic would refuse messages. */
static bool
may_read(void *arg)
{
	struct publish *p = arg;

	if (p->query != QUERY_UNSENT)
		return (p->query == QUERY_PASSED);
	p->query = QUERY_SENT;
	if (bk_hub_predict_refusal(p->hubs->hub, bk_text_bytes(p->o->topic),
		p->o->keyring != NULL, on_predicted, p) == -1)
		fail(p, BK_ENOMEM);
	return (false);
}

static void
on_not_kept(void *arg, struct bk_bytes topic)
{
	const struct publish *p = arg;

	bk_log(BK_LOG_WARNING,
	    "%.*s: the topic has no subscriber and no retention rule%s, "
	    "or run 'hub-pub --keep RULE TOPIC'",
	    (int)topic.len, (const char *)topic.data,
	    !p->has_delays ? ", so its messages are not kept; first subscribe" :
			     "; subscribe before the messages are due");
}

static void
on_ready(void *arg)
{
	struct publish *p = arg;

	bk_ingest_resume(p->feed);
}

/* The reason has been logged. */
static void
on_moved(void *arg)
{
	struct publish *p = arg;

	p->failed = true;
	bk_ingest_failed(p->feed, BK_EMOVED);
}

static void
run(struct publish *p)
{
	const struct bk_hub_events events = {
	    .published = on_published,
	    .published_run = on_stored,
	    .not_kept = on_not_kept,
	    .writable = on_ready,
	};
	enum bk_status status = bk_hubs_open(&p->o->hubs, &events, p, &p->hubs);

	if (status == BK_OK && bk_ingest_start(p->feed, p->hubs->loop) == -1) {
		bk_log(BK_LOG_ERROR, "%s", strerror(errno));
		status = BK_ESYS;
	}
	/* Raise the limit on unacknowledged messages, unless --window, -o, -i or -J
	 * was given. -o needs the id of every message, but under the higher
	 * limit a hub may not report the id of a resent message. With -i or -J, each
	 * line may have a different topic, so the messages may not form the
	 * batches that the higher limit is meant for. */
	if (status == BK_OK && p->o->hubs.window_messages == 0 &&
	    p->o->feed.format == NULL && !options_parse_lines(p->o)) {
		bool keeps_input = p->o->feed.tee || p->o->feed.unacked != NULL;

		bk_hub_allow_bulk_window(p->hubs->hub);
		bk_hub_allow_growth(p->hubs->hub,
		    WINDOW_MAX / (keeps_input ? 2 : 1));
	}
	if (status == BK_OK && !p->o->lossy)
		bk_hub_set_publish_flags(p->hubs->hub, BK_PUB_MUST_KEEP);
	bk_ingest_opened(p->feed, status);
	p->running = status == BK_OK;
	if (!p->running)
		return;
	p->hubs->moved = on_moved;
	p->hubs->moved_arg = p;
	bk_ingest_run(p->feed);
}

int
publish(const struct options *o)
{
	const bool sends_lines_unchanged =
	    !options_parse_lines(o) && o->keyring == NULL && o->unique_key == 0;
	/* With --unacked or --tee, the user can tell which input was refused. */
	const bool asks_first = o->topic != NULL && !o->lossy &&
	    o->feed.unacked == NULL && !o->feed.tee;
	const struct bk_ingest_ops feed_ops = {
	    .add = add,
	    .extend = sends_lines_unchanged ? extend : NULL,
	    .close = end,
	    .value = format_token,
	    .stop = stop,
	    .may_read = asks_first ? may_read : NULL,
	};
	struct publish p = {.o = o, .builder.o = o, .printed_builder.o = o};
	int signo, status = bk_ingest_new(&o->feed, &feed_ops, &p, &p.feed);

	if (status != 0)
		return (status);
	run(&p);
	if (p.nrefused > 1)
		bk_log(BK_LOG_ERROR, "%s: %llu messages were refused",
		    o->feed.target, (unsigned long long)p.nrefused);
	status = bk_ingest_finish(p.feed);
	if (status == EX_TEMPFAIL && p.failed && !p.sent && p.npending == 0)
		status = EX_UNAVAILABLE;
	if (p.has_excess)
		status = EX_USAGE;
	signo = bk_ingest_signal(p.feed);
	bk_ingest_free(p.feed);
	bk_hubs_close(p.hubs);
	builder_fini(&p.builder);
	builder_fini(&p.printed_builder);
	bk_buf_fini(&p.headers);
	bk_buf_fini(&p.held);
	if (signo != 0)
		bk_end_by_signal(signo);
	return (status);
}
