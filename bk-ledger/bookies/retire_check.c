/*
 * retire_check.c - compares a bookie's ledgers, and the ensemble sizes in use,
 * with the bookies that would remain without it. The check reads no entries, so
 * it does not notice damaged ones.
 */
#include "bk-ledger/bookies/retire_check.h"

#include "base/xalloc.h"
#include "bk-ledger/common/bookie/admin_command.h"
#include "bk-ledger/common/bookie/bookie_list.h"
#include "bk-ledger/common/bookie/ensemble_need.h"
#include "bk-ledger/common/bookie/reply_fields.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/ledgers/disk_usage.h"

#include "client/core/lost.h"
#include "meta/bookie/admin_cmd.h"
#include "meta/chain/index_nodes.h"
#include "meta/ledger/all_ledgers.h"
#include "quorum/quorum.h"
#include "tool/progress.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

/* A repair leaves about 1/8 of a bookie's disk free. That reserve,
 * the disk size divided by RESERVE_DIVISOR, therefore does not count as space
 * for the copied ledgers. */
#define RESERVE_DIVISOR 8

/* The data that one of the remaining bookies would have to take over from the
 * retiring bookie. */
struct load {
	/* The bookie can replace the retiring one in at least one fragment. */
	bool is_spare;
	/* Bytes that must go to this bookie, because no other can take them. */
	double forced;
};

/* The state of one pass over the metadata of all ledgers. */
struct scan {
	const char *bookie;
	struct bk_progress_state progress;
	/* All ledger ids. The `n` ledgers that depend on the bookie are moved
	 * to the front. */
	int64_t *ids;
	size_t n;
	/* The highest id of a readable ledger, or -1. If no setting, named log
	 * or hub shows how many bookies writers need, that ledger's ensemble
	 * size is assumed. */
	int64_t newest;
	bool skips_corrupt; /* Undecodable metadata is not an error. */
	int code;           /* The exit status of the latest error. */

	/* The members below serve to check that the remaining bookies can take
	 * over the ledgers. They are unused if `loads` is NULL, which means
	 * that the ledgers are only being listed. */
	bool is_down; /* The retiring bookie is not registered. */
	struct bookie_list bookies;
	struct load *loads; /* One for each element of `bookies`. */
	/* Estimated uncompressed size of the data to be copied off the retiring
	 * bookie. */
	double bytes;
	/* The disk usage of the closed ledgers that must be copied. It is used
	 * to estimate how well the copied data will compress. */
	struct disk_usage disk;
	/* Ids of the first ledgers found that prevent the retirement, or -1.
	 * no_spare has no replacement bookie, and no_source has no running
	 * bookie to copy from. */
	int64_t no_spare, no_source;
};

/*
 * Return whether bookie `b` can take over replicas from the retiring bookie.
 * Normally `b` must respond to requests. If the retiring bookie is already
 * down, `b` only has to be registered as writable, because an unresponsive `b`
 * may just be busy. This weaker test is safe, because writers cannot use a
 * bookie that is down, so its retirement cannot make them fail.
 */
static bool
remains(const struct scan *scan, const struct bookie_item *b)
{
	if (strcmp(b->id, scan->bookie) == 0)
		return (false);
	return (bookie_is_usable(b) ||
	    (scan->is_down && b->writable && !b->refused && b->flags == 0));
}

/* Return a bit mask of the ensemble positions whose bookie is down or has one
 * of the admin flags in `flags`. */
static uint64_t
absent_members(const struct scan *scan, const struct bk_ledger_meta *m,
    const struct bk_fragment *f, unsigned flags)
{
	uint64_t mask = 0;

	for (int i = 0; i < m->ensemble_size; i++) {
		const struct bookie_item *b =
		    bookie_list_find(&scan->bookies, f->bookies[i]);

		if (b == NULL || !b->registered || (b->flags & flags) != 0 ||
		    (flags != 0 && strcmp(b->id, scan->bookie) == 0))
			mask |= UINT64_C(1) << i;
	}
	return (mask);
}

/* Return whether all replicas of one of the entries from f->first_entry to
 * `last` are on bookies that are down. */
static bool
lacks_source(const struct scan *scan, const struct bk_ledger_meta *m,
    const struct bk_fragment *f, int64_t last)
{
	struct bk_quorum q = {m->ensemble_size, m->write_quorum, m->ack_quorum};
	uint64_t down = absent_members(scan, m, f, 0);

	if (bk_ledger_meta_custom(m, BK_LOST_KEY) != NULL)
		return (false);
	for (int i = 0; i < q.ensemble_size && i <= last - f->first_entry; i++)
		if ((bk_quorum_write_set(&q, f->first_entry + i) & ~down) == 0)
			return (true);
	return (false);
}

static void
assess_fragment(struct scan *scan, int64_t id, const struct bk_ledger_meta *m,
    size_t index)
{
	const struct bk_fragment *f = &m->fragments[index];
	int64_t last =
	    index + 1 < m->nfragments ? f[1].first_entry - 1 : m->last_entry;
	struct load *spare = NULL;
	double bytes = disk_usage_of_fragment(m, index);
	int nspares = 0;

	for (size_t i = 0; i < scan->bookies.n; i++) {
		const struct bookie_item *b = &scan->bookies.item[i];

		if (remains(scan, b) && !bk_fragment_has_bookie(m, f, b->id)) {
			spare = &scan->loads[i];
			spare->is_spare = true;
			nspares++;
		}
	}
	scan->bytes += bytes;
	if (nspares == 1)
		spare->forced += bytes;
	/* A repair replaces all of the ensemble's bookies that are down or
	 * retiring in one step, so it needs a spare bookie for each of them. */
	if (scan->no_spare < 0 &&
	    nspares < __builtin_popcountll(
			  absent_members(scan, m, f, BK_ADMIN_FLAG_RETIRE)))
		scan->no_spare = id;
	/* The repair deletes a word index that it cannot read. */
	if (scan->no_source < 0 && bk_index_chain_id(m) < 0 &&
	    lacks_source(scan, m, f, last))
		scan->no_source = id;
}

static void
assess_ledger(struct scan *scan, int64_t id, const struct bk_ledger_meta *m)
{
	scan->newest = id;
	if (!bk_ledger_meta_needs_bookie(m, scan->bookie))
		return;
	scan->ids[scan->n++] = id;
	if (scan->loads == NULL)
		return;
	for (size_t i = 0; i < m->nfragments; i++)
		if (bk_fragment_needed(m, i) &&
		    bk_fragment_has_bookie(m, &m->fragments[i], scan->bookie))
			assess_fragment(scan, id, m, i);
	if (m->state == BK_LEDGER_CLOSED)
		disk_usage_add(&scan->disk, id, m, 0);
}

static enum bk_status
visit_ledger(void *arg, struct bk_visit *v)
{
	struct scan *scan = arg;
	bool is_skipped = v->status == BK_ENOLEDGER ||
	    (v->status == BK_EBADMETA && scan->skips_corrupt);

	scan->progress.n++;
	if (v->status == BK_OK)
		assess_ledger(scan, v->id, &v->meta);
	else if (!is_skipped)
		scan->code =
		    bk_runtime_fail(v->status, "ledger %" PRId64, v->id);
	return (BK_OK);
}

static int
scan_ledgers(struct bk_runtime *s, struct scan *scan)
{
	const struct bk_progress_work work = {
	    .target = scan->bookie,
	    .what = "ledgers scanned",
	    .look = bk_progress_copy,
	    .arg = &scan->progress,
	};
	struct bk_progress *progress;
	size_t n;
	enum bk_status status = ledger_list_all(s, &scan->ids, &n);

	if (status != BK_OK)
		return (bk_runtime_fail(status,
		    "cannot list the ledgers to find those stored on the "
		    "bookie"));
	scan->newest = -1;
	scan->progress.total = n;
	progress = xnonnull(bk_progress_new(s->loop, &work));
	status = bk_ledgers_visit(&s->tree, scan->ids, n, visit_ledger, scan);
	bk_progress_free(progress);
	return (status == BK_OK ?
		scan->code :
		bk_runtime_fail(status, "cannot read ledger metadata"));
}

int
retire_list_ledgers(struct bk_runtime *s, const char *bookie, int64_t **ids,
    size_t *n)
{
	struct scan scan = {.bookie = bookie};
	int code = scan_ledgers(s, &scan);

	*ids = scan.ids;
	*n = scan.n;
	return (code);
}

static int
check_ledgers(const struct scan *scan, const struct retire_check *c)
{
	if (scan->no_spare >= 0) {
		bk_log(c->severity,
		    "bookie %s: cannot be retired: ledger %" PRId64 " has no "
		    "spare bookie to take over its replicas; start another "
		    "writable bookie first",
		    c->bookie, scan->no_spare);
		return (EX_UNAVAILABLE);
	}
	if (scan->no_source >= 0) {
		bk_log(c->severity,
		    "bookie %s: cannot be retired: ledger %" PRId64 " has "
		    "entries that no running bookie stores; start its bookies, "
		    "search the other bookies with 'bk-ledger replicate', "
		    "or accept the loss with 'bk-ledger recover --lose-entries "
		    "%" PRId64 "'",
		    c->bookie, scan->no_source, scan->no_source);
		return (EX_TEMPFAIL);
	}
	return (EX_OK);
}

static int
report_no_space(const struct retire_check *c, double bytes, int64_t room)
{
	char needed[16], available[16];

	bk_human_size(bytes < 0x1p62 ? (int64_t)bytes : INT64_MAX, needed);
	bk_human_size(room, available);
	bk_log(c->severity,
	    "bookie %s: cannot be retired: %s of its data must move, but the "
	    "other bookies have room for only %s; free disk space or start "
	    "another bookie first, or use --force",
	    c->bookie, needed, available);
	return (EX_UNAVAILABLE);
}

/*
 * Return 0 if the replacement bookies have enough disk space, or if the free
 * space of one is unknown. Otherwise return the uncompressed size of the data
 * that needs more space, and set *room to the bytes available for that data.
 * Each bookie must have space for the data that only it can take, and all
 * together must have space for all data. `factor` is the ratio of stored size
 * to uncompressed size.
 */
static double
find_excess(const struct scan *scan, double factor, int64_t *room)
{
	double all = 0;

	for (size_t i = 0; i < scan->bookies.n; i++) {
		const struct bookie_item *b = &scan->bookies.item[i];

		if (!scan->loads[i].is_spare)
			continue;
		if (b->free < 0 || b->total < 0)
			return (0);
		*room = b->free - b->usable / RESERVE_DIVISOR;
		*room = *room > 0 ? *room : 0;
		if (scan->loads[i].forced * factor > (double)*room)
			return (scan->loads[i].forced);
		all += (double)*room;
	}
	if (scan->bytes * factor <= all)
		return (0);
	*room = (int64_t)all;
	return (scan->bytes);
}

/* Return the ratio of stored size to uncompressed size of the ledgers in `u`,
 * as reported by the bookies that respond. Return 1 if it is unknown. */
static double
measure_compression(struct bk_runtime *s, struct disk_usage *u)
{
	double stored = 0, uncompressed = 0;

	if (disk_usage_measure(u, s) != BK_OK)
		return (1);
	for (size_t i = 0; i < u->nshares; i++) {
		if (!u->shares[i].responded || u->shares[i].bytes == 0)
			continue;
		stored += (double)u->shares[i].bytes;
		uncompressed += (double)u->shares[i].uncompressed;
	}
	return (stored < uncompressed ? stored / uncompressed : 1);
}

/* Check that the remaining bookies have enough disk space, and return an exit
 * status. They are asked for the compression ratio only if the data would not
 * fit uncompressed. */
static int
check_space(struct bk_runtime *s, struct scan *scan,
    const struct retire_check *c)
{
	double factor, bytes;
	int64_t room = 0;

	if (find_excess(scan, 1, &room) <= 0)
		return (EX_OK);
	factor = measure_compression(s, &scan->disk);
	bytes = find_excess(scan, factor, &room) * factor;
	return (bytes > 0 ? report_no_space(c, bytes, room) : EX_OK);
}

/* Return the number of bookies that writers can use besides `bookie`. */
static int
count_others(const struct bookie_list *l, const char *bookie)
{
	const struct bookie_item *b = bookie_list_find(l, bookie);

	return (
	    bookie_list_count_usable(l) - (b != NULL && bookie_is_usable(b)));
}

static int
check_writers(struct bk_runtime *s, const struct scan *scan,
    const struct retire_check *c)
{
	int others = count_others(&scan->bookies, c->bookie);
	struct ensemble_need need;
	enum bk_status status;

	/* Skip this check if the bookie is already down, because writers then
	 * have the same bookies after the retirement as before. */
	if (scan->is_down)
		return (EX_OK);
	if ((status = ensemble_need_read(s, BK_FOREVER, &need)) == BK_OK)
		status = ensemble_need_complete(s, scan->newest, &need);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "bookie %s", c->bookie));
	if (others >= need.size)
		return (EX_OK);
	bk_log(c->severity,
	    "bookie %s: cannot be retired: %d writable bookie(s) would remain, "
	    "but the ensemble size of %s is %d; start another bookie first, or "
	    "use --force",
	    c->bookie, others, need.user, need.size);
	return (EX_UNAVAILABLE);
}

int
retire_check(struct bk_runtime *s, const struct retire_check *c)
{
	struct scan scan = {.bookie = c->bookie,
	    .is_down = bk_registry_find(s->registry, c->bookie) == NULL,
	    .skips_corrupt = true,
	    .no_spare = -1,
	    .no_source = -1};
	enum bk_status status = bookie_list_read_all(s, &scan.bookies);
	int code;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot list the bookies"));
	/* Do not count on stopped local bookies: the command has just tried to
	 * start them and failed. A dry run starts no bookies, so it still
	 * counts on them. Only a real run logs with BK_LOG_ERROR. */
	for (size_t i = 0; i < scan.bookies.n; i++)
		scan.bookies.item[i].cannot_start |=
		    c->severity == BK_LOG_ERROR;
	scan.loads = xcalloc(scan.bookies.n + 1, sizeof(*scan.loads));
	code = scan_ledgers(s, &scan);
	if (code == EX_OK)
		code = check_ledgers(&scan, c);
	if (code == EX_OK && !c->force)
		code = check_writers(s, &scan, c);
	if (code == EX_OK && !c->force)
		code = check_space(s, &scan, c);
	disk_usage_fini(&scan.disk);
	free(scan.ids);
	free(scan.loads);
	bookie_list_fini(&scan.bookies);
	return (code);
}

int
retire_check_held(struct bk_runtime *s, const struct retire_check *c,
    bool *holds_none)
{
	char text[BK_ADMIN_CMD_TEXT_MAX];
	int64_t held;

	*holds_none = false;
	/* Make the bookie run garbage collection now. Its reply gives the
	 * number of ledgers that it kept because their metadata may have been
	 * lost. A status query is not enough, because that number is 0 until
	 * the first collection after a start. */
	if (bk_registry_find(s->registry, c->bookie) == NULL ||
	    admin_command_send(s, c->bookie, "compact", "now", text,
		sizeof(text)) != BK_OK)
		return (EX_OK);
	held = reply_field_number(text, "held");
	*holds_none = held == 0;
	if (held == 0 || c->force)
		return (EX_OK);
	bk_log(c->severity,
	    "bookie %s: cannot be retired: it still stores %" PRId64
	    " ledger(s) whose metadata may have been lost; load a dump "
	    "that has them, delete them with 'bk-ledger compact "
	    "--confirm', or use --force",
	    c->bookie, held);
	return (EX_UNAVAILABLE);
}

void
retire_check_read_only(struct bk_runtime *s, const char *bookie)
{
	struct ensemble_need need;
	struct bookie_list l;
	int others;

	/* Ignore errors, because this function only gives advice. If the
	 * metadata store is failing, the caller's next request reports that. */
	if (bookie_list_read_all(s, &l) != BK_OK)
		return;
	others = count_others(&l, bookie);
	bookie_list_fini(&l);
	if (ensemble_need_read(s, bk_clock_now() + 2 * BK_SECOND, &need) ==
		BK_OK &&
	    ensemble_need_complete(s, -1, &need) == BK_OK &&
	    others < need.writable)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: writers will fail while it is read-only: %d "
		    "writable bookie(s) remain, but the ensemble size of %s is "
		    "%d; undo this with 'bk-ledger bookie --writable %s'",
		    bookie, others, need.user, need.size, bookie);
}
