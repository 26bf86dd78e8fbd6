/* read_back.c - compares a recovered ledger with the entries that were sent. */
#include "bk-add/writer/append/read_back.h"

#include "client/ledger/reader/reader.h"
#include "client/ledger/recovery/recover.h"

#include <assert.h>

struct comparison {
	const struct bk_pending_items *pending;
	uint64_t next; /* Index in `pending` of the next item to compare. */
	bool differs;
};

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	struct comparison *c = arg;
	const struct bk_pending_item *item =
	    bk_pending_at(c->pending, c->next++);

	c->differs = !bk_bytes_equal(entry->payload,
	    bk_pending_payload_of(c->pending, item));
	return (!c->differs);
}

enum bk_status
read_back(struct bk_client *client, const struct options *o,
    const struct bk_pending_items *pending, uint64_t sent, int64_t ledger_id,
    int64_t *last_entry)
{
	const struct bk_read_options options = {.keyring = o->params.keyring};
	struct comparison c = {pending, bk_pending_popped(pending), false};
	struct bk_reader *reader;
	int64_t first;
	enum bk_status status;

	assert(c.next < sent && sent <= bk_pending_pushed(pending));
	status = bk_recover(client, ledger_id, &o->params.password, last_entry,
	    NULL);
	if (status != BK_OK)
		return (status);
	/* Fail if the recovered ledger lacks entries that were already
	 * acknowledged, because this process no longer has them to send
	 * again. */
	if (*last_entry + 1 < bk_pending_first(pending)->id)
		return (BK_ECLOSED);
	while (bk_pending_at(pending, c.next)->ledger_id != ledger_id)
		c.next++;
	if (*last_entry > bk_pending_at(pending, sent - 1)->id)
		return (BK_EEXIST);
	if (*last_entry < (first = bk_pending_at(pending, c.next)->id))
		return (BK_OK);
	status =
	    bk_reader_open(client, ledger_id, &o->params.password, &reader);
	if (status == BK_OK)
		status = bk_reader_scan(reader, first, *last_entry, &options,
		    on_entry, &c);
	bk_reader_free(reader);
	/* An entry that cannot be decrypted with our keys came from another
	 * writer too. */
	return (c.differs || status == BK_ESEAL || status == BK_ENOKEY ?
		BK_EEXIST :
		status);
}
