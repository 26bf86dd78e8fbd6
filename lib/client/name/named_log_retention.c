/*
 * named_log_retention.c - finds the ledgers of a named log that its retention
 * policy no longer keeps.
 *
 * The count limit needs only the number of ledgers. The age limit scans from
 * the oldest ledger: a ledger has expired if its successor was created before
 * the cutoff, because all of its entries are then older. The size limit adds up
 * ledgers from the newest until they reach the limit.
 *
 * Ages are measured by the metadata store's clock, which all writers share. A
 * wrong local clock can therefore only delay expiry. Reading the store's clock
 * requires a write, so the scan uses this host's clock until it finds a ledger
 * to drop, and then starts again with the store's clock.
 */
#include "client/name/named_log.h"

#include "base/clock.h"
#include "meta/ledger/tree_call.h"

#include <stdlib.h>
#include <sys/param.h>

struct retention_scan {
	struct bk_client *client;
	bool own_limits;
	struct bk_retention limits;
	bk_named_log_expired_cb *cb;
	void *arg;

	struct bk_named_log_reader *reader;
	enum { BY_AGE, BY_SIZE } by;
	uint64_t keep;     /* position of the oldest ledger to keep, so far */
	uint64_t position; /* position of the ledger being examined */
	/* total size of the ledgers examined so far for the size limit */
	int64_t bytes;

	/* true if the metadata store's clock must be read before a ledger may
	 * expire */
	bool must_read_clock;
	/* current time, by the metadata store's clock once that has been
	 * read */
	int64_t now_ms;
	int64_t expired_ms; /* start time of the ledger at position `keep` */
	/* How long before the creation of its metadata node the previous ledger
	 * was started, according to its writer; see begun_ms(). */
	int64_t lag_ms;
};

static void examine_next(struct retention_scan *scan);
static void read_clock(struct retention_scan *scan);

static void
finish(struct retention_scan *scan, enum bk_status status)
{
	bk_named_log_reader_free(scan->reader);
	scan->cb(scan->arg, status, scan->keep);
	free(scan);
}

static void
begin_size(struct retention_scan *scan)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(scan->reader);

	if (scan->limits.bytes == 0) {
		finish(scan, BK_OK);
		return;
	}
	scan->by = BY_SIZE;
	scan->position = chain->count - 1;
	examine_next(scan);
}

/*
 * Estimate when a ledger was started, and thus when the previous ledger ended.
 *
 * There are two sources: created_ms is when the metadata store created the
 * ledger's node, and m->ctime_ms is the creation time that the writer recorded.
 * The writer's time is earlier if the ledger was restored from a dump, or if
 * the writer's clock was slow. Call the difference the ledger's lag.
 *
 * Return created_ms minus the lag of this ledger or of the previous one,
 * whichever is smaller. After a restore, both ledgers have a lag, so the result
 * is close to the original time. If only one writer had a slow clock, the
 * smaller lag is near 0, so no ledger expires early.
 */
static int64_t
begun_ms(struct retention_scan *scan, const struct bk_ledger_meta *m,
    int64_t created_ms)
{
	int64_t previous = scan->lag_ms;

	scan->lag_ms = 0;
	if (m->has_ctime && m->ctime_ms >= 0 && m->ctime_ms < created_ms)
		scan->lag_ms = created_ms - m->ctime_ms;
	return (created_ms - MIN(previous, scan->lag_ms));
}

/* If this ledger's start time is older than the age limit, so are all entries
 * of the earlier ledgers, so mark those ledgers as expired. Ignore a start time
 * that is in the future or precedes that of an earlier ledger, because it comes
 * from a wrong clock. */
static void
check_age(struct retention_scan *scan, const struct bk_ledger_meta *m,
    int64_t created_ms)
{
	int64_t limit = MIN(scan->now_ms, bk_wall_ms()) - scan->limits.age_ms;
	int64_t begun = m != NULL ? begun_ms(scan, m, created_ms) : -1;

	if (begun >= scan->expired_ms && begun <= scan->now_ms) {
		if (begun >= limit) {
			begin_size(scan);
			return;
		}
		if (scan->position > scan->keep && scan->must_read_clock) {
			read_clock(scan);
			return;
		}
		scan->keep = scan->position;
		scan->expired_ms = begun;
	}
	scan->position++;
	examine_next(scan);
}

static void
check_size(struct retention_scan *scan, const struct bk_ledger_meta *m)
{
	scan->bytes += m != NULL ? m->length : 0;
	if (scan->bytes >= scan->limits.bytes) {
		scan->keep = scan->position;
		finish(scan, BK_OK);
		return;
	}
	scan->position--;
	examine_next(scan);
}

/* Apply the age or size limit to one ledger. A ledger that was deleted manually
 * has no metadata, and is skipped. */
static void
on_metadata(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct retention_scan *scan = arg;
	struct bk_ledger_meta m;

	bk_ledger_meta_init(&m);
	if (status == BK_OK)
		status = bk_ledger_meta_decode(reply->data, &m, NULL);
	/* When applying the age limit, skip a ledger with corrupt metadata, so
	 * that later ledgers can still expire. */
	if (scan->by == BY_AGE && status == BK_EBADMETA)
		status = BK_ENONODE;
	if (status != BK_OK && status != BK_ENONODE)
		finish(scan, status);
	else if (scan->by == BY_AGE)
		check_age(scan, status == BK_OK ? &m : NULL,
		    reply->stat.created_ms);
	else
		check_size(scan, status == BK_OK ? &m : NULL);
	bk_ledger_meta_fini(&m);
}

static void
on_ledger_found(void *arg, enum bk_status status,
    const struct bk_named_log_ledger *ledger)
{
	struct retention_scan *scan = arg;
	const struct bk_tree *tree = scan->client->tree;
	char path[BK_PATH_MAX + 1];

	if (status != BK_OK || ledger->position != scan->position) {
		/* Either the ledger could not be looked up, or another process
		 * is truncating the log. Stop, and report the expired ledgers
		 * found so far. */
		finish(scan, status == BK_ENOENTRY ? BK_OK : status);
		return;
	}
	/* An error here needs no check: it leaves `path` empty, which makes
	 * bk_meta_get() fail. */
	(void)bk_ledger_path(tree, ledger->ledger_id, path);
	bk_meta_get(tree->meta, path, BK_NO_WATCH, on_metadata, scan);
}

static void
examine_next(struct retention_scan *scan)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(scan->reader);

	if (scan->by == BY_AGE && scan->position >= chain->count)
		begin_size(scan);
	else if (scan->by == BY_SIZE && scan->position <= scan->keep)
		finish(scan, BK_OK);
	else
		bk_named_log_reader_at(scan->reader, scan->position,
		    on_ledger_found, scan);
}

static void
begin_age(struct retention_scan *scan, int64_t now_ms)
{
	scan->now_ms = now_ms;
	scan->expired_ms = 0;
	scan->lag_ms = INT64_MAX;
	scan->position = scan->keep;
	examine_next(scan);
}

static void
clock_read(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct retention_scan *scan = arg;

	scan->must_read_clock = false;
	if (status == BK_OK)
		begin_age(scan, reply->stat.modified_ms);
	else
		finish(scan, status);
}

/* Read the metadata store's clock, by writing to an empty node and taking the
 * node's new modification time. */
static void
read_clock(struct retention_scan *scan)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(scan->client->tree, path, "-bk/names");
	bk_meta_set(scan->client->tree->meta, path, bk_text_bytes(""),
	    BK_ANY_VERSION, clock_read, scan);
}

static void
begin(struct retention_scan *scan, const struct bk_chain *chain)
{
	uint64_t n = chain->count - chain->first;

	if (scan->own_limits)
		scan->limits = (struct bk_retention){chain->keep_age_ms,
		    chain->keep_bytes, chain->keep_count};
	scan->keep = chain->first;
	if (scan->limits.count > 0 && n > (uint64_t)scan->limits.count)
		scan->keep = chain->count - (uint64_t)scan->limits.count;
	if (n < 2)
		finish(scan, BK_OK);
	else if (scan->limits.age_ms > 0)
		begin_age(scan, bk_host_ms());
	else
		begin_size(scan);
}

static void
opened(void *arg, enum bk_status status, struct bk_named_log_reader *r)
{
	struct retention_scan *scan = arg;

	scan->reader = r;
	if (status != BK_OK)
		finish(scan, status);
	else
		begin(scan, bk_named_log_reader_chain(r));
}

void
bk_named_log_find_expired(struct bk_client *c, const char *name,
    const struct bk_retention *limits, bool dry_run,
    bk_named_log_expired_cb *cb, void *arg)
{
	struct retention_scan *scan = calloc(1, sizeof(*scan));

	if (scan == NULL) {
		cb(arg, BK_ENOMEM, 0);
		return;
	}
	scan->client = c;
	scan->must_read_clock = !dry_run;
	scan->own_limits = limits == NULL;
	if (limits != NULL)
		scan->limits = *limits;
	scan->cb = cb;
	scan->arg = arg;
	bk_named_log_reader_open(c, name, opened, scan);
}
