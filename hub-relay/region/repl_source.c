/*
 * repl_source.c - reads the log for another region, and sends what is wanted there.
 *
 * Who keeps up is handed each entry as it is stored. Who is behind has entries read
 * one after the other. A topic that is wanted only now may have messages in what
 * was passed over while that was on its way here: then the log is read once more
 * from where the other side was, and of each topic only what was not sent before.
 */
#include "hub-relay/region/repl_source_impl.h"

#include "base/log.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/region/interest.h"

#include <stdlib.h>

#define FRAME ((size_t)64 << 10) /* a frame leaves with so much */

static void
feed_free(struct feed *f)
{
	LIST_REMOVE(f, of_shard);
	LIST_REMOVE(f, of_client);
	log_read_cancel(f->read);
	interest_free(f->interest);
	bk_buf_fini(&f->items);
	free(f);
}

void
feed_end(struct feed *f, enum bk_hub_code code, const char *why)
{
	client_answer(f->client, f->txn_id, code, why);
	feed_free(f);
}

/* Sending. */

/* Both are of use for one call. */
void
feed_answer(struct feed *f, const struct bk_relay *relay)
{
	struct bk_buf *out = &f->rp->scratch;

	bk_buf_consume(out, bk_buf_len(out));
	if (bk_relay_put(relay, out) == -1) {
		client_end(f->client, "out of memory");
		return;
	}
	client_respond(f->client,
	    &(struct bk_hub_response){.txn_id = f->txn_id,
		.answer = {bk_buf_head(out), bk_buf_len(out)}});
}

/* What is gathered; and, if whole, that it is all up to here. */
static void
send(struct feed *f, bool whole)
{
	struct bk_relay relay = {
	    .items = {bk_buf_head(&f->items), bk_buf_len(&f->items)},
	};

	if (place_compare(f->at, f->old) < 0)
		whole = false;
	if (whole) {
		relay.ledger = f->at.ledger;
		relay.entry = f->at.entry;
		relay.number = f->number;
		f->told = f->at;
		f->counted = f->number;
	}
	if (whole || relay.items.len > 0)
		feed_answer(f, &relay);
	bk_buf_consume(&f->items, bk_buf_len(&f->items));
}

/* 0, or -1 when out of memory. */
static int
take(struct feed *f, const struct record *r)
{
	const struct topics *topics = f->rp->topics;
	struct bk_relay_item item = {.message = r->body};
	uint64_t *sent;

	if (!topics_has(topics, r->topic) ||
	    !bk_hub_message_is_of(r->body, f->rp->hub->region.name))
		return (0);
	item.topic = topics_name(topics, r->topic);
	sent = interest_find(f->interest, item.topic);
	if (sent == NULL || r->id <= *sent)
		return (0);
	*sent = r->id;
	f->remote->sent++;
	if (bk_relay_item_put(&item, &f->items) == -1)
		return (-1);
	if (bk_buf_len(&f->items) >= FRAME)
		send(f, false);
	return (0);
}

static enum bk_status
look(struct feed *f, const struct log_entry *entry)
{
	struct entry_reader reader;
	struct record r;
	enum bk_status status = entry_open(&reader, entry->payload);

	while (status == BK_OK && (status = entry_next(&reader, &r)) == BK_OK) {
		if (r.type == REC_MSG && take(f, &r) == -1)
			return (BK_ENOMEM);
	}
	f->at = entry->place;
	return (status == BK_ENOENTRY ? BK_OK : status);
}

/* Whether there is something to say beside messages: that an INTEREST counts, or
 * that there is nothing more in what is waited for. */
static bool
has_news(const struct feed *f)
{
	return (f->counted != f->number ||
	    (hold_lacks(f->rp, f->region) &&
		place_compare(f->told, f->at) < 0));
}

/* Reading. */

static log_read_cb on_entry;

void
feed_go_on(struct feed *f)
{
	const struct replication *rp = f->rp;
	struct bk_shard_place last = f->at;

	if (f->read != NULL || !f->is_begun || f->is_partial ||
	    client_full(f->client))
		return;
	if (place_compare(f->at, rp->marks->head) >= 0) {
		if (bk_buf_len(&f->items) > 0 || has_news(f))
			send(f, true);
		return;
	}
	if (place_compare(last, rp->previous_end) == 0)
		last.entry = UINT32_MAX;
	f->read =
	    log_read(f->rp->log, log_after(f->rp->log, last), on_entry, f);
	if (f->read == NULL)
		feed_end(f, BK_HUB_DOWN, "the hub is out of memory");
}

static void
report_gap(struct feed *f)
{
	bk_log(BK_LOG_WARNING,
	    "region %s: shard %u: entries were lost before they were "
	    "replicated to that region; skipping them",
	    f->remote->name, claim_shard(f->rp->claim));
	send(f, false);
	feed_answer(f, &(struct bk_relay){.more = true});
}

/* The other region logs the reason and subscribes again after a pause. */
static void
report_damage(struct feed *f)
{
	const char *error = log_error(f->rp->log);

	bk_log(BK_LOG_WARNING, "shard %u: %s", claim_shard(f->rp->claim),
	    error);
	send(f, true);
	feed_end(f, BK_HUB_UNEXPECTED, error);
}

/* What cannot be read now is tried again at the next tick. */
static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct feed *f = arg;

	f->read = NULL;
	if (f->is_partial)
		return; /* it is read again */
	if (log_is_damage(status)) {
		report_damage(f);
		return;
	}
	if (status == LOG_LOST && !f->in_gap)
		report_gap(f);
	f->in_gap = status == LOG_LOST;
	if (status == BK_OK)
		status = look(f, entry);
	else if (status == BK_ENOENTRY || f->in_gap)
		f->at = entry->place;
	if (status == BK_ENOMEM || status == BK_EBADMETA)
		feed_end(f, BK_HUB_DOWN, "the hub cannot read the shard's log");
	else if (status == BK_OK || status == BK_ENOENTRY || f->in_gap)
		feed_go_on(f);
}

void
feeds_stored(struct replication *rp, struct bk_shard_place before,
    const struct log_entry *entry)
{
	struct feed *f, *next;

	LIST_FOREACH_SAFE(f, &rp->feeds, of_shard, next) {
		if (!f->is_begun || f->is_partial || f->read != NULL ||
		    place_compare(f->at, before) != 0 || client_full(f->client))
			continue;
		if (look(f, entry) != BK_OK)
			feed_end(f, BK_HUB_DOWN, "the hub is out of memory");
		else if (bk_buf_len(&f->items) > 0)
			send(f, true);
	}
}

void
feeds_tick(struct replication *rp)
{
	struct feed *f, *next;

	LIST_FOREACH_SAFE(f, &rp->feeds, of_shard, next)
		if (f->remote->is_named)
			feed_go_on(f);
		else
			feed_end(f, BK_HUB_UNEXPECTED,
			    "no --peer of that name here");
}

void
feeds_end(struct replication *rp, const char *why)
{
	while (!LIST_EMPTY(&rp->feeds))
		feed_end(LIST_FIRST(&rp->feeds), BK_HUB_DOWN, why);
}

void
feed_client_drained(struct client *c)
{
	struct feed *f, *next;

	LIST_FOREACH_SAFE(f, &client_attached(c)->feeds, of_client, next)
		feed_go_on(f);
}

void
feed_client_gone(struct client *c)
{
	struct feed_list *feeds = &client_attached(c)->feeds;

	while (!LIST_EMPTY(feeds))
		feed_free(LIST_FIRST(feeds));
}
