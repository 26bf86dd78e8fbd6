/*
 * named_log_reader.c - lists the ledgers of a named log in order and waits for
 * new ones. The caller reads each ledger's entries with a struct bk_reader.
 */
#include "client/name/named_log.h"

#include "client/name/early_log.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/param.h>

#define RETRY_DELAY (200 * BK_MS)

struct bk_named_log_reader {
	struct bk_client *client;
	struct bk_chain_snapshot at; /* the log's metadata as last read */
	struct bk_node_stat name_stat;
	/* cache of one page (metadata node) of the log's ledger list, other
	 * than the last page */
	struct bk_chain_page page;
	/* page number of the cached `page`, or UINT64_MAX */
	uint64_t page_number;

	/* The callback of the pending wait, or NULL. `checker` runs only while
	 * the wait reads the log's metadata. */
	bk_done_cb *waiting;
	void *waiting_arg;
	struct bk_fiber *checker;
	bool check_again;
};

enum bk_status
bk_named_log_reader_open(struct bk_client *c, const char *name,
    struct bk_named_log_reader **result)
{
	const struct bk_early_log *early = bk_early_log_take(c, name);
	struct bk_named_log_reader *r = calloc(1, sizeof(*r));
	enum bk_status status;
	int64_t id;

	*result = NULL;
	if (r == NULL)
		return (BK_ENOMEM);
	r->client = c;
	r->page_number = UINT64_MAX;
	if (early != NULL) {
		r->at = early->at;
		r->name_stat = early->name_stat;
		status = r->at.chain.id != -1 ? BK_OK : BK_ENONODE;
	} else if ((status = bk_named_log_stat(c->tree, name, &id,
			&r->name_stat)) == BK_OK) {
		status = bk_chain_open(c->tree, id, &r->at);
	}
	if (status == BK_OK && r->at.chain.state == BK_CHAIN_DELETED)
		status = BK_ENONODE;
	if (status == BK_OK)
		*result = r;
	else
		free(r);
	return (status == BK_ENONODE ? BK_ENONAME : status);
}

/* The functions below find the ledger at a given position of the log. */

/* Return this page of the log's ledger list if it is in memory, or else
 * NULL. */
static const struct bk_chain_page *
cached_page(const struct bk_named_log_reader *r, uint64_t number)
{
	assert(r->at.chain.count > 0);
	if (number == (r->at.chain.count - 1) / BK_CHAIN_PAGE)
		return (&r->at.last_page);
	return (number == r->page_number ? &r->page : NULL);
}

/* Read a page into the cache. If the page is missing and the log's metadata has
 * changed, a truncation removed it, so update the metadata instead. */
static enum bk_status
load_page(struct bk_named_log_reader *r, uint64_t number)
{
	const struct bk_tree *tree = r->client->tree;
	struct bk_chain_snapshot at;
	enum bk_status status;

	r->page_number = UINT64_MAX;
	status =
	    bk_chain_page_read(tree, r->at.chain.id, number, &r->page, NULL);
	if (status == BK_OK)
		r->page_number = number;
	if (status != BK_ENONODE)
		return (status);
	if ((status = bk_chain_read(tree, r->at.chain.id, BK_NO_WATCH, &at)) !=
	    BK_OK)
		return (status);
	if (at.version == r->at.version)
		return (BK_EBADMETA);
	r->at = at;
	return (BK_OK);
}

enum bk_status
bk_named_log_reader_at(struct bk_named_log_reader *r, uint64_t position,
    struct bk_named_log_ledger *ledger)
{
	const struct bk_chain_page *page;
	enum bk_status status;
	uint64_t slot;

	while (
	    (position = MAX(position, r->at.chain.first)) < r->at.chain.count) {
		slot = position % BK_CHAIN_PAGE;
		if ((page = cached_page(r, position / BK_CHAIN_PAGE)) == NULL) {
			status = load_page(r, position / BK_CHAIN_PAGE);
			if (status != BK_OK)
				return (status);
		} else if (slot < page->n && page->ledgers[slot] >= 0) {
			*ledger = (struct bk_named_log_ledger){position,
			    page->ledgers[slot]};
			return (BK_OK);
		} else {
			position++;
		}
	}
	return (BK_ENOENTRY);
}

enum bk_status
bk_named_log_reader_previous(struct bk_named_log_reader *r,
    struct bk_named_log_ledger *ledger)
{
	uint64_t end = MIN(ledger->position, r->at.chain.count);
	enum bk_status status = BK_ENOENTRY;

	if (end > r->at.chain.first)
		status = bk_named_log_reader_at(r, end - 1, ledger);
	return (
	    status == BK_OK && ledger->position >= end ? BK_ENOENTRY : status);
}

/* The functions below wait for the log's metadata to change. */

static void start_check(struct bk_named_log_reader *r);

static void
on_watch_event(void *arg, enum bk_watch_event event, const char *path)
{
	struct bk_named_log_reader *r = arg;

	(void)event;
	(void)path;
	/* A running check may have read the older metadata. */
	if (r->checker != NULL)
		r->check_again = true;
	else if (r->waiting != NULL)
		start_check(r);
}

static void
end_wait(struct bk_named_log_reader *r, enum bk_status status)
{
	bk_done_cb *waiting = r->waiting;

	assert(waiting != NULL);
	r->waiting = NULL;
	waiting(r->waiting_arg, status == BK_ENONODE ? BK_ENONAME : status);
}

/* End the wait if the metadata has changed. Otherwise leave a watch on it. */
static void
check_for_change(void *arg)
{
	struct bk_named_log_reader *r = arg;
	const struct bk_tree *tree = r->client->tree;
	struct bk_chain_snapshot at;
	enum bk_status status;

	do {
		r->check_again = false;
		bk_meta_unwatch(tree->meta, on_watch_event, r);
		status = bk_chain_read(tree, r->at.chain.id,
		    (struct bk_watch){on_watch_event, r}, &at);
		if (status == BK_OK && at.version == r->at.version &&
		    !r->check_again)
			return;
	} while (status == BK_OK ? at.version == r->at.version :
				   bk_response_lost(status) &&
		    (status = bk_sleep(r->client->env, RETRY_DELAY)) == BK_OK);
	if (status == BK_OK)
		r->at = at;
	if (!bk_fiber_cancelled())
		end_wait(r, status);
}

static void
start_check(struct bk_named_log_reader *r)
{
	assert(r->waiting != NULL);
	if (bk_fiber_start(r->client->env, &r->checker, check_for_change, r) !=
	    BK_OK)
		end_wait(r, BK_ENOMEM);
}

void
bk_named_log_reader_wait(struct bk_named_log_reader *r, bk_done_cb *cb,
    void *arg)
{
	r->waiting = cb;
	r->waiting_arg = arg;
	start_check(r);
}

void
bk_named_log_reader_cancel(struct bk_named_log_reader *r)
{
	bk_fiber_cancel(&r->checker);
	r->waiting = NULL;
}

int64_t
bk_named_log_reader_last(const struct bk_named_log_reader *r)
{
	return (bk_chain_last_ledger(&r->at));
}

void
bk_named_log_reader_free(struct bk_named_log_reader *r)
{
	if (r == NULL)
		return;
	bk_fiber_cancel(&r->checker);
	bk_meta_unwatch(r->client->tree->meta, on_watch_event, r);
	free(r);
}

const struct bk_chain *
bk_named_log_reader_chain(const struct bk_named_log_reader *r)
{
	return (&r->at.chain);
}

const struct bk_node_stat *
bk_named_log_reader_stat(const struct bk_named_log_reader *r)
{
	return (&r->name_stat);
}
