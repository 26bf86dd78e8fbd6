/*
 * named_log_retention.c - finds the ledgers of a named log that its retention
 * policy no longer keeps.
 *
 * The count limit needs only the chain. The age limit scans from the oldest
 * ledger: a ledger has expired if its successor was created before the cutoff,
 * because all of its entries are then older. The size limit adds up ledgers
 * from the newest until they reach the limit.
 *
 * Ages are measured by the metadata store's clock, which all writers share. The
 * local clock can only delay expiry. Reading the store's clock takes a write,
 * so this host's clock stands in for it until a ledger is about to be dropped.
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
	uint64_t keep;     /* oldest position to keep, so far */
	uint64_t position; /* position being examined */
	int64_t bytes;     /* size of the ledgers examined, for BY_SIZE */

	bool must_read_clock; /* the store's clock has yet to be read */
	int64_t now_ms;       /* by the metadata store's clock */
	int64_t expired_ms;   /* start time of the ledger at keep */
	int64_t lag_ms;       /* the previous ledger's lag; see begun_ms() */
};

static void examine_next(struct retention_scan *k);
static void read_clock(struct retention_scan *k);

static void
finish(struct retention_scan *k, enum bk_status status)
{
	bk_named_log_reader_free(k->reader);
	k->cb(k->arg, status, k->keep);
	free(k);
}

static void
begin_size(struct retention_scan *k)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(k->reader);

	if (k->limits.bytes == 0) {
		finish(k, BK_OK);
		return;
	}
	k->by = BY_SIZE;
	k->position = chain->count - 1;
	examine_next(k);
}

/*
 * Return when a ledger was started, which is when the previous ledger ended.
 *
 * The creation time in the metadata lags behind that of the node if the
 * writer's clock was slow, or if the node was loaded from a dump. The lag is
 * subtracted only as far as the previous ledger has it too. Loaded ledgers
 * therefore keep their age, and a writer with a slow clock cannot make another
 * writer's ledger look older.
 */
static int64_t
begun_ms(struct retention_scan *k, const struct bk_ledger_meta *m,
    int64_t created_ms)
{
	int64_t previous = k->lag_ms;

	k->lag_ms = 0;
	if (m->has_ctime && m->ctime_ms >= 0 && m->ctime_ms < created_ms)
		k->lag_ms = created_ms - m->ctime_ms;
	return (created_ms - MIN(previous, k->lag_ms));
}

/* A time in the future or before an earlier ledger's comes from a wrong clock.
 * It is ignored, and a later ledger decides. */
static void
check_age(struct retention_scan *k, const struct bk_ledger_meta *m,
    int64_t created_ms)
{
	int64_t limit = MIN(k->now_ms, bk_wall_ms()) - k->limits.age_ms;
	int64_t begun = m != NULL ? begun_ms(k, m, created_ms) : -1;

	if (begun >= k->expired_ms && begun <= k->now_ms) {
		if (begun >= limit) {
			begin_size(k);
			return;
		}
		if (k->position > k->keep && k->must_read_clock) {
			read_clock(k);
			return;
		}
		k->keep = k->position;
		k->expired_ms = begun;
	}
	k->position++;
	examine_next(k);
}

static void
check_size(struct retention_scan *k, const struct bk_ledger_meta *m)
{
	k->bytes += m != NULL ? m->length : 0;
	if (k->bytes >= k->limits.bytes) {
		k->keep = k->position;
		finish(k, BK_OK);
		return;
	}
	k->position--;
	examine_next(k);
}

/* Examine one ledger. One that was deleted manually has no age and no size. */
static void
on_metadata(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct retention_scan *k = arg;
	struct bk_ledger_meta m;

	bk_ledger_meta_init(&m);
	if (status == BK_OK)
		status = bk_ledger_meta_decode(reply->data, &m, NULL);
	/* Damaged metadata has no age either, and must not block expiry. */
	if (k->by == BY_AGE && status == BK_EBADMETA)
		status = BK_ENONODE;
	if (status != BK_OK && status != BK_ENONODE)
		finish(k, status);
	else if (k->by == BY_AGE)
		check_age(k, status == BK_OK ? &m : NULL,
		    reply->stat.created_ms);
	else
		check_size(k, status == BK_OK ? &m : NULL);
	bk_ledger_meta_fini(&m);
}

static void
on_ledger_found(void *arg, enum bk_status status,
    const struct bk_named_log_ledger *place)
{
	struct retention_scan *k = arg;
	const struct bk_tree *tree = k->client->tree;
	char path[BK_PATH_MAX + 1];

	if (status != BK_OK || place->position != k->position) {
		/* Another process is truncating the log. */
		finish(k, status == BK_ENOENTRY ? BK_OK : status);
		return;
	}
	/* on error, "" fails below */
	(void)bk_ledger_path(tree, place->ledger_id, path);
	bk_meta_get(tree->meta, path, BK_NO_WATCH, on_metadata, k);
}

static void
examine_next(struct retention_scan *k)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(k->reader);

	if (k->by == BY_AGE && k->position >= chain->count)
		begin_size(k);
	else if (k->by == BY_SIZE && k->position <= k->keep)
		finish(k, BK_OK);
	else
		bk_named_log_reader_at(k->reader, k->position, on_ledger_found,
		    k);
}

static void
begin_age(struct retention_scan *k, int64_t now_ms)
{
	k->now_ms = now_ms;
	k->expired_ms = 0;
	k->lag_ms = INT64_MAX;
	k->position = k->keep;
	examine_next(k);
}

static void
clock_read(void *arg, enum bk_status status, const struct bk_meta_reply *reply)
{
	struct retention_scan *k = arg;

	k->must_read_clock = false;
	if (status == BK_OK)
		begin_age(k, reply->stat.modified_ms);
	else
		finish(k, status);
}

/* Reads the metadata store's clock by touching a node that holds no data. */
static void
read_clock(struct retention_scan *k)
{
	char path[BK_PATH_MAX + 1];

	bk_tree_path(k->client->tree, path, "-bk/names");
	bk_meta_set(k->client->tree->meta, path, bk_text_bytes(""),
	    BK_ANY_VERSION, clock_read, k);
}

static void
begin(struct retention_scan *k, const struct bk_chain *chain)
{
	uint64_t n = chain->count - chain->first;

	if (k->own_limits)
		k->limits = (struct bk_retention){chain->keep_age_ms,
		    chain->keep_bytes, chain->keep_count};
	k->keep = chain->first;
	if (k->limits.count > 0 && n > (uint64_t)k->limits.count)
		k->keep = chain->count - (uint64_t)k->limits.count;
	if (n < 2)
		finish(k, BK_OK);
	else if (k->limits.age_ms > 0)
		begin_age(k, bk_host_ms());
	else
		begin_size(k);
}

static void
opened(void *arg, enum bk_status status, struct bk_named_log_reader *r)
{
	struct retention_scan *k = arg;

	k->reader = r;
	if (status != BK_OK)
		finish(k, status);
	else
		begin(k, bk_named_log_reader_chain(r));
}

void
bk_named_log_find_expired(struct bk_client *c, const char *name,
    const struct bk_retention *limits, bool dry_run,
    bk_named_log_expired_cb *cb, void *arg)
{
	struct retention_scan *k = calloc(1, sizeof(*k));

	if (k == NULL) {
		cb(arg, BK_ENOMEM, 0);
		return;
	}
	k->client = c;
	k->must_read_clock = !dry_run;
	k->own_limits = limits == NULL;
	if (limits != NULL)
		k->limits = *limits;
	k->cb = cb;
	k->arg = arg;
	bk_named_log_reader_open(c, name, opened, k);
}
