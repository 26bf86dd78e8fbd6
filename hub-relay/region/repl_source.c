/*
 * repl_source.c - reads a shard's log and sends the wanted messages to a remote
 * region.
 *
 * A stream that has reached the end of the log is given each new entry as it is
 * stored. A stream that is behind reads the entries one at a time. The remote
 * region adds topics with an INTEREST request. The stream may have skipped
 * messages of those topics while the request was in flight. It therefore reads
 * the log again from the position given in the request, and sends only the
 * messages that it has not sent before.
 */
#include "hub-relay/region/repl_source_impl.h"

#include "base/log/log.h"
#include "hub-relay/core/remote.h"
#include "hub-relay/persistence/copy_table.h"
#include "hub-relay/persistence/packed_entry.h"
#include "hub-relay/region/interest.h"
#include "hub-relay/region/link_reason.h"

#include <assert.h>
#include <stdlib.h>

/* Send a frame once this many bytes of messages are batched. */
#define FRAME ((size_t)64 << 10)
#define RUN_MAX 128 /* most messages that are decoded together */

static void
repl_source_free(struct repl_source *f)
{
	LIST_REMOVE(f, of_shard);
	LIST_REMOVE(f, of_client);
	log_read_cancel(f->read);
	interest_free(f->interest);
	patterns_fini(&f->patterns);
	bk_buf_fini(&f->items);
	free(f);
}

void
repl_source_end(struct repl_source *f, enum bk_hub_code code, const char *why)
{
	client_respond_code(f->client, f->txn_id, code, why);
	repl_source_free(f);
}

/* Functions that send frames to the remote region. */

/* Encode `relay`, a message of the replication protocol, and send it to the
 * remote region as one frame. */
void
repl_source_send(struct repl_source *f, const struct region_msg *relay)
{
	struct bk_buf *out = &f->rp->scratch;

	bk_buf_consume(out, bk_buf_len(out));
	region_msg_put(relay, out);
	client_respond(f->client,
	    &(struct bk_hub_response){.txn_id = f->txn_id,
		.result = bk_buf_content(out)});
}

/* Send the batched messages to the remote region. If `whole` is true, also
 * report f->at, the log position up to which all wanted messages have been
 * sent. Omit that position while the stream is rereading the log for newly
 * requested topics. */
static void
flush_items(struct repl_source *f, bool whole)
{
	struct region_msg relay = {0};
	bool has_items = bk_buf_len(&f->items) > 0;

	repl_source_send_groups(f);
	relay.items = bk_buf_content(&f->items);
	if (pos_compare(f->at, f->rescan_end) < 0)
		whole = false;
	if (whole) {
		relay.ledger = f->at.ledger;
		relay.entry = f->at.entry;
		relay.number = f->number;
		f->reported = f->at;
		f->acked_number = f->number;
	}
	f->owes_position = !whole;
	if (whole || has_items)
		repl_source_send(f, &relay);
	bk_buf_consume(&f->items, bk_buf_len(&f->items));
}

/* Add `n` messages of one topic to the batch, if the remote region wants the topic. Skip
 * those that were published in another region, are for one local subscriber or are already
 * sent. */
static void
add_messages(struct repl_source *f, const struct record *m, size_t n)
{
	const struct topics *topics = f->rp->topics;
	struct region_item item = {0};
	uint64_t *sent;

	if (!topics_has(topics, m->topic))
		return;
	item.topic = topics_name(topics, m->topic);
	sent = interest_find(f->interest, item.topic);
	/* `sent` is the id of the topic's last sent message. It is NULL if the
	 * remote region has not requested the topic by name. In that case, send
	 * every message if a requested pattern matches the topic. The remote
	 * region drops any duplicates, and soon requests the topic by name. */
	if (sent == NULL && !patterns_match(&f->patterns, item.topic))
		return;
	for (size_t i = 0; i < n; i++) {
		if ((sent != NULL && m[i].id <= *sent) ||
		    bk_hub_has_recipient(m[i].body) ||
		    !bk_hub_message_from_region(m[i].body,
			f->rp->hub->region.name))
			continue;
		if (sent != NULL)
			*sent = m[i].id;
		f->remote->sent++;
		item.message = m[i].body;
		region_item_put(&item, &f->items);
		if (bk_buf_len(&f->items) >= FRAME)
			flush_items(f, false);
	}
}

static enum bk_status
scan_entry(struct repl_source *f, const struct log_entry *entry)
{
	struct entry_reader reader;
	struct record m[RUN_MAX];
	enum bk_status status = entry_open(&reader, entry->payload);
	size_t n;

	assert(f->is_started && !f->is_partial && f->read == NULL);
	while (status == BK_OK) {
		/* No message is decoded at the end of the entry or at a
		 * malformed record. */
		if ((n = entry_next_messages(&reader, m, RUN_MAX)) == 0)
			status = entry_next(&reader, m);
		else
			add_messages(f, m, n);
	}
	f->at = entry->pos;
	return (status == BK_ENOENTRY ? BK_OK : status);
}

/* Return true if a frame must be sent even though there are no messages. That
 * is the case if the remote region's last change to its wanted topics
 * (INTEREST) is unacknowledged. It is also the case if that region counts as
 * lagging and has not been sent the stream's current log position, which it
 * needs to confirm. */
static bool
has_progress(const struct repl_source *f)
{
	return (f->acked_number != f->number ||
	    (repl_is_lagging(f->rp, f->region) &&
		pos_compare(f->reported, f->at) < 0));
}

/* Functions that read the log. */

static log_read_cb on_entry;

void
repl_source_resume(struct repl_source *f)
{
	const struct replication *rp = f->rp;
	struct bk_shard_position last = f->at;

	if (f->read != NULL || !f->is_started || f->is_partial ||
	    client_full(f->client))
		return;
	if (pos_compare(f->at, rp->marks->head) >= 0) {
		if (bk_buf_len(&f->items) > 0 || has_progress(f))
			flush_items(f, true);
		return;
	}
	if (pos_compare(last, rp->previous_end) == 0)
		last.entry = UINT32_MAX;
	f->read =
	    log_read(f->rp->log, log_next_pos(f->rp->log, last), on_entry, f);
}

/* Tell the remote region that it will not get some messages. */
static void
send_gap(struct repl_source *f)
{
	repl_source_send(f, &(struct region_msg){.more = true});
}

static void
report_gap(struct repl_source *f)
{
	bk_log(BK_LOG_WARNING,
	    "region %s: shard %u: local ledger entries were lost before "
	    "they were replicated; that region will not receive their "
	    "messages",
	    f->remote->name, claim_shard(f->rp->claim));
	flush_items(f, false);
	send_gap(f);
}

/* End the replication stream because the local log cannot be read, and send the
 * error to the remote region. That region logs it and retries after a pause. */
static void
report_damage(struct repl_source *f)
{
	const char *error = log_error(f->rp->log);

	bk_log(BK_LOG_WARNING, "shard %u: %s", claim_shard(f->rp->claim),
	    error);
	flush_items(f, true);
	repl_source_end(f, BK_HUB_UNEXPECTED, error);
}

/* Report the position after each entry that has filled a frame. The remote region
 * can then confirm a long backlog in parts. */
static void
report_and_resume(struct repl_source *f)
{
	if (f->owes_position && pos_compare(f->at, f->rescan_end) >= 0)
		flush_items(f, true);
	repl_source_resume(f);
}

/* Send the wanted messages of an entry that was read from the log, and read the
 * next entry. After a transient error, do nothing; repl_sources_tick() retries
 * the read. */
static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct repl_source *f = arg;

	f->read = NULL;
	if (f->is_partial)
		/* Only part of a new list of wanted topics has arrived. Discard
		 * the entry; it is read again once the list is complete. */
		return;
	if (log_is_damage(status)) {
		report_damage(f);
		return;
	}
	if (status == LOG_LOST && !f->in_gap)
		report_gap(f);
	f->in_gap = status == LOG_LOST;
	if (status == BK_OK)
		status = scan_entry(f, entry);
	else if (status == BK_ENOENTRY || f->in_gap)
		f->at = entry->pos;
	if (status == BK_ENOMEM || status == BK_EBADMETA)
		repl_source_end(f, BK_HUB_DOWN,
		    "the hub cannot read the shard's log");
	else if (status == BK_OK || status == BK_ENOENTRY || f->in_gap)
		report_and_resume(f);
}

void
repl_sources_stored(struct replication *rp, struct bk_shard_position before,
    const struct log_entry *entry)
{
	struct log_entry plain = *entry;
	struct repl_source *f, *next;
	uint8_t *copy = NULL;

	LIST_FOREACH_SAFE(f, &rp->sources, of_shard, next) {
		if (!f->is_started || f->is_partial || f->read != NULL ||
		    pos_compare(f->at, before) != 0 || client_full(f->client))
			continue;
		if (copy == NULL)
			entry_unpack(&plain.payload, &copy);
		if (scan_entry(f, &plain) != BK_OK)
			repl_source_end(f, BK_HUB_DOWN,
			    "the hub cannot read the shard's log");
		else if (bk_buf_len(&f->items) > 0 || f->owes_position)
			flush_items(f, true);
	}
	free(copy);
}

void
repl_sources_tick(struct replication *rp)
{
	struct repl_source *f, *next;

	LIST_FOREACH_SAFE(f, &rp->sources, of_shard, next)
		if (f->remote->is_configured)
			repl_source_resume(f);
		else
			repl_source_end(f, BK_HUB_UNEXPECTED, LINK_NO_PEER);
}

void
repl_sources_report_discard(struct replication *rp,
    const struct region_state *region)
{
	struct repl_source *f;

	LIST_FOREACH(f, &rp->sources, of_shard)
		if (f->region == region)
			send_gap(f);
}

bool
repl_sources_serve(const struct replication *rp,
    const struct region_state *region)
{
	const struct repl_source *f;

	LIST_FOREACH(f, &rp->sources, of_shard)
		if (f->region == region)
			return (true);
	return (false);
}

void
repl_sources_end(struct replication *rp, const char *why)
{
	while (!LIST_EMPTY(&rp->sources))
		repl_source_end(LIST_FIRST(&rp->sources), BK_HUB_DOWN, why);
}

void
repl_source_client_drained(struct client *c)
{
	struct repl_source *f, *next;

	LIST_FOREACH_SAFE(f, &client_streams(c)->sources, of_client, next)
		repl_source_resume(f);
}

void
repl_source_client_closed(struct client *c)
{
	struct repl_source_list *sources = &client_streams(c)->sources;

	while (!LIST_EMPTY(sources))
		repl_source_free(LIST_FIRST(sources));
}
