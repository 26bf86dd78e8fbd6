/*
 * check.c - "bk-ledger check": reports under-replicated fragments.
 *
 * Each row gives the affected entries, the bookies that lack them and the
 * command that repairs them. The exit status is 1 if there is any row. Several
 * ledgers are checked at once, but they are reported in order. A registered bookie
 * that does not respond also causes a row, which calls its copies unknown.
 */
#include "bk-ledger/integrity/check.h"

#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/common/command/rights.h"
#include "bk-ledger/common/ledger/corrupt_metadata.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/named_log.h"
#include "bk-ledger/common/ledger/readable.h"
#include "bk-ledger/common/ledger/restored.h"
#include "bk-ledger/integrity/accept_loss.h"
#include "bk-ledger/integrity/exposure_note.h"
#include "bk-ledger/repair/check/check_queue.h"
#include "bk-ledger/repair/check/replica_search.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "client/core/lost.h"
#include "client/core/placement.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "meta/chain/index_nodes.h"
#include "meta/hub/hub_tree.h"
#include "meta/underrep/underrep.h"
#include "tool/progress.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sysexits.h>

#define EXIT_UNDERREPLICATED 1 /* Exit status if replicas are missing. */
#define HEAVY 8                /* Large ledgers checked concurrently. */

static struct {
	bool deep, now;
	struct rows_style style;
} opt;

static const struct rows_column columns[] = {
    {'n', "of", false, false},
    {'l', "ledger", false, false},
    {'r', "entries", false, false},
    {'k', "copies", false, false},
    {'b', "lacking", false, false},
    {'m', "mend", false, false},
    {'u', "unknown", false, true},
};

/* The result of the replica check of one ledger. */
struct slot {
	int64_t ledger_id;
	struct check_result *result;
};

/* The state of checking a list of ledgers, several at a time. */
struct checking {
	struct bk_runtime *runtime;
	struct rows *out;
	struct rate_plan *plan; /* This may be NULL. */
	bool deep;
	const char *name;    /* The named log that owns the ledgers, or NULL. */
	const char *operand; /* NULL if all ledgers are checked. */
	const int64_t *ids;
	size_t n;
	/* If true, a ledger that does not exist is an error. */
	bool must_exist;
	struct restored_survivor survivor;
	bool skips_search; /* See replica_search_finds(). */
};

/* Return the range of entries that covers all missing replicas of a fragment. */
static struct bk_run
missing_range(const struct check_result *c, const struct fragment *f)
{
	struct bk_run range = {f->last, f->first};

	for (int p = 0; p < c->quorum.ensemble_size; p++) {
		const struct member_check *m = &f->members[p];
		const struct bk_runs *r = &m->missing;

		if (m->fault == FAULT_NONE)
			continue;
		if (m->all || r->set.n == 0)
			return ((struct bk_run){f->first, f->last});
		range.first = MIN(range.first, bk_runs_at(r, 0).first);
		range.last = MAX(range.last, bk_runs_at(r, r->set.n - 1).last);
	}
	return (range);
}

/* Set a cell to `prefix` and the bookies at the ensemble positions in `mask`. */
static void
put_bookies(struct rows *out, char letter, const char *prefix,
    char *const *ensemble, uint64_t mask)
{
	struct bk_buf text;

	bk_buf_init(&text);
	xbuf_printf(&text, "%s", prefix);
	for (uint64_t m = mask; m != 0; m &= m - 1)
		xbuf_printf(&text, "%s%s", m != mask ? "," : "",
		    ensemble[__builtin_ctzll(m)]);
	xbuf_put(&text, "", 1);
	rows_text(out, letter, (const char *)bk_buf_head(&text));
	bk_buf_fini(&text);
}

/* Return the most severe fault of the fragment's bookies. */
static enum member_fault
worst_fault(const struct check_result *c, const struct fragment *f)
{
	enum member_fault worst = FAULT_NONE;

	for (int p = 0; p < c->quorum.ensemble_size; p++)
		worst = MAX(worst, f->members[p].fault);
	return (worst);
}

/* One row of the report. */
struct problem {
	/* The affected entries. If the range is empty, the problem affects the
	 * entries from range.first on, whose number is unknown. */
	struct bk_run range;
	int copies;
	enum { REPLICATE, START_BOOKIES, GIVE_UP } remedy;
};

/* Describe the problem of a faulty fragment. Giving up is the remedy only for
 * entries that every bookie is known to lack. A bookie that is down may still
 * have them. */
static struct problem
describe(const struct check_result *c, const struct fragment *f)
{
	struct problem p = {missing_range(c, f), fragment_min_replicas(c, f),
	    REPLICATE};
	bool is_down = worst_fault(c, f) >= FAULT_UNRESPONSIVE;
	struct bk_run unreadable;
	int outside_limbo = c->quorum.write_quorum;

	for (int i = 0; i < c->quorum.ensemble_size; i++)
		outside_limbo -= f->members[i].in_limbo;
	p.copies = MIN(p.copies, MAX(outside_limbo, 0));
	if (fragment_find_unreadable(c, f, &unreadable))
		return ((struct problem){unreadable, 0,
		    is_down ? START_BOOKIES : GIVE_UP});
	/* A ledger that was restored from a backup can be closed only if all
	 * bookies of its last fragment respond. */
	if (is_down && !f->closed && bk_is_restored_open(&c->meta))
		p.remedy = START_BOOKIES;
	else if (!is_down && fragment_end_is_unknown(c, f))
		p = (struct problem){{f->last + 1, f->last}, 0, GIVE_UP};
	return (p);
}

/* Set the cells that count the copies and name the bookies. `f` may be NULL. */
static void
put_copies(struct rows *out, const struct check_result *c,
    const struct fragment *f, struct problem p)
{
	char *const *ensemble;
	char text[64];
	uint64_t unknown;

	(void)snprintf(text, sizeof(text), "%d of %d copies", p.copies,
	    c->quorum.write_quorum);
	if (f == NULL) {
		rows_text(out, 'k', text);
		return;
	}
	ensemble = c->meta.fragments[f->fragment_index].bookies;
	unknown = fragment_members(c, f, FAULT_UNRESPONSIVE);
	put_bookies(out, 'b', "", ensemble, f->bad & ~unknown);
	/* Only the stopped bookies can tell whether these entries exist. */
	if (p.range.last < p.range.first && p.copies == 0)
		unknown |= fragment_members(c, f, FAULT_LOST);
	put_bookies(out, 'u', "", ensemble, unknown);
	if (unknown != 0)
		(void)strlcat(text, ", unknown on ", sizeof(text));
	else if (worst_fault(c, f) == FAULT_MISPLACED)
		(void)strlcat(text, " in one rack", sizeof(text));
	put_bookies(out, 'k',
	    unknown != 0 && p.copies == 0 ? "unknown on " : text, ensemble,
	    unknown);
}

/* Print one row. `f` is NULL if the problem concerns no particular bookie. */
static void
report_problem(struct checking *k, const struct slot *slot,
    const struct fragment *f, struct problem p)
{
	const struct check_result *c = slot->result;
	bool has_unknown =
	    f != NULL && fragment_members(c, f, FAULT_UNRESPONSIVE) != 0;
	char id[24], text[BK_NAME_MAX + 96];
	const char *operand = k->name != NULL ? k->name : id;

	(void)snprintf(id, sizeof(id), "%" PRId64, slot->ledger_id);
	rows_text(k->out, 'n', operand);
	rows_int(k->out, 'l', slot->ledger_id);
	if (p.range.last >= p.range.first)
		(void)snprintf(text, sizeof(text), "%" PRId64 "-%" PRId64,
		    p.range.first, p.range.last);
	else
		(void)snprintf(text, sizeof(text), "%" PRId64 "-",
		    p.range.first);
	rows_text(k->out, 'r', text);
	put_copies(k->out, c, f, p);
	if (p.remedy == REPLICATE)
		(void)snprintf(text, sizeof(text),
		    "mend: bk-ledger replicate %s%s", k->deep ? "--deep " : "",
		    operand);
	else if (p.remedy == GIVE_UP &&
	    restored_is_expired(k->runtime, slot->ledger_id, &c->meta,
		&k->survivor))
		(void)snprintf(text, sizeof(text),
		    "expired: bk-ledger truncate --before %" PRId64 " %s",
		    k->survivor.id, k->survivor.log);
	else if (p.remedy == START_BOOKIES && has_unknown)
		(void)snprintf(text, sizeof(text),
		    "restart these bookies, then: bk-ledger check %s", operand);
	else
		(void)snprintf(text, sizeof(text),
		    "%sgive up: bk-ledger recover --lose-entries %s",
		    p.remedy == GIVE_UP ?
			"" :
			"start these bookies, or if their disks are lost, ",
		    id);
	rows_text(k->out, 'm', text);
	rows_emit(k->out);
}

/* Report a faulty fragment. If it may have further entries that no responding bookie
 * has received, those get a row of their own. */
static void
report_fragment(struct checking *k, const struct slot *slot,
    const struct fragment *f)
{
	const struct check_result *c = slot->result;
	bool has_hidden_end = worst_fault(c, f) >= FAULT_UNRESPONSIVE &&
	    fragment_end_is_unreachable(c, f);
	struct problem p = describe(c, f);

	if (p.remedy != REPLICATE &&
	    replica_search_finds(&k->runtime->client, slot->ledger_id, c, f,
		p.range.first, &k->skips_search))
		p.remedy = REPLICATE;
	/* A repair cannot help once its recovery of the ledger is stuck. */
	if (!has_hidden_end ||
	    (f->last >= f->first &&
		(c->meta.state == BK_LEDGER_OPEN || p.remedy != REPLICATE)))
		report_problem(k, slot, f, p);
	if (has_hidden_end)
		report_problem(k, slot, f,
		    (struct problem){{f->last + 1, f->last}, 0, START_BOOKIES});
}

/* Return true if the ledger was restored from a backup, is open, and has no
 * entries on any bookie. The bookies may have garbage collected it after the
 * backup was taken. */
static bool
may_be_collected(const struct check_result *c)
{
	return (
	    c->empty && c->nfragments == 0 && bk_is_restored_open(&c->meta));
}

static int
report_collected(struct checking *k, const struct slot *slot)
{
	int64_t id = slot->ledger_id;

	bk_log(BK_LOG_WARNING,
	    "ledger %" PRId64 ": restored from a backup as an open "
	    "ledger, but no bookie has any of its entries; if it "
	    "was never written, run 'bk-ledger close %" PRId64 "'; "
	    "otherwise accept the loss with 'bk-ledger recover "
	    "--lose-entries %" PRId64 "'",
	    id, id, id);
	/* The warning above is enough for an empty ledger that belongs to no
	 * named log or hub, so print no row for it. Users often create such a
	 * ledger long before they write to it. */
	if (bk_ledger_chain_id(&slot->result->meta) < 0 &&
	    bk_ledger_meta_number(&slot->result->meta, BK_SHARD_KEY) < 0)
		return (EX_OK);
	report_problem(k, slot, NULL, (struct problem){{0, -1}, 0, GIVE_UP});
	return (EXIT_UNDERREPLICATED);
}

/* Add up the entry ids that a repair would move to other machines. */
static double
count_exposed(struct bk_client *client, const struct check_result *c)
{
	int64_t end = MAX(c->meta.last_entry, c->lac) + 1;
	struct bk_spread spread;
	double n = 0;

	for (size_t i = c->meta.nfragments; i-- > 0;) {
		int64_t first = MIN(c->meta.fragments[i].first_entry, end);

		if (exposure_of_fragment(client, &c->meta, i) ==
		    EXPOSURE_MOVABLE) {
			bk_spread_of_fragment(&spread, client, &c->meta, i);
			n += (double)(end - first) *
			    __builtin_popcountll(
				bk_placement_machine_moves(&spread));
		}
		end = first;
	}
	return (n);
}

/* Return about how many replicas of entries a repair would write. Replacing a faulty
 * bookie usually spreads the ledger as well. */
static double
count_copies(const struct rate_plan *plan, const struct check_result *c)
{
	double n = plan->spreads && c->nfragments == 0 ?
	    count_exposed(&plan->runtime->client, c) :
	    0;

	for (size_t i = 0; i < c->nfragments; i++)
		for (int p = 0; p < c->quorum.ensemble_size; p++) {
			const struct fragment *f = &c->fragments[i];
			const struct member_check *m = &f->members[p];

			if (m->all || m->fault == FAULT_MISPLACED)
				n += (double)MAX(f->last - f->first + 1, 0);
			if (!m->all)
				n += (double)bk_runs_count(&m->missing,
				    INT64_MAX);
		}
	return (n * c->quorum.write_quorum / c->quorum.ensemble_size);
}

static int
report_ledger(struct checking *k, const struct slot *slot,
    enum bk_status status)
{
	size_t i;

	if (status == BK_ENOLEDGER && k->name != NULL)
		return (corrupt_metadata_report_absent(k->runtime, k->name,
		    slot->ledger_id));
	if (status == BK_ENOLEDGER && !k->must_exist)
		/* The ledger was deleted after it was listed. */
		return (EX_OK);
	if (status != BK_OK)
		return (corrupt_metadata_fail_ledger(status, slot->ledger_id));
	/* An index is only a hint, so its faults count only if it is an operand. */
	if (!k->must_exist && bk_index_chain_id(&slot->result->meta) >= 0)
		return (EX_OK);
	if (slot->result->refusal.status != BK_OK)
		return (report_refusal(k->runtime, slot->ledger_id,
		    &slot->result->refusal));
	if (may_be_collected(slot->result))
		return (report_collected(k, slot));
	if (k->plan != NULL)
		rate_plan_add_entries(k->plan, slot->ledger_id,
		    &slot->result->meta, count_copies(k->plan, slot->result));
	for (i = 0; i < slot->result->nfragments; i++)
		report_fragment(k, slot, &slot->result->fragments[i]);
	return (slot->result->nfragments > 0 ? EXIT_UNDERREPLICATED : EX_OK);
}

static void
get_progress(void *arg, struct bk_progress_state *now)
{
	const struct check_queue *q = arg;

	now->n = q->taken;
	now->total = q->n;
	now->part = check_queue_progress(q);
}

static int
check_ledgers(struct checking *k)
{
	struct check_queue q = {.client = &k->runtime->client,
	    .ids = k->ids,
	    .n = k->n,
	    .options = {.deep = k->deep,
		.exhaustive = true,
		.placement = PLACEMENT_RACKS},
	    .heavy = HEAVY};
	const struct bk_progress_work work = {
	    .target = k->name != NULL ? k->name : "check",
	    .what = "ledgers checked",
	    .look = get_progress,
	    .arg = &q,
	};
	struct bk_progress *progress =
	    xnonnull(bk_progress_new(k->runtime->loop, &work));
	struct exposure_note exposed = {0};
	int code = EX_OK, one;

	while (q.taken < q.n) {
		struct slot slot = {.ledger_id = q.ids[q.taken]};
		enum bk_status status =
		    check_queue_take(&q, BK_FOREVER, &slot.result);

		one = report_ledger(k, &slot, status);
		code = one != EX_OK ? one : code;
		if (status == BK_OK)
			exposure_note_add(&exposed, k->runtime, slot.ledger_id,
			    slot.result);
		check_result_free(slot.result);
	}
	bk_progress_free(progress);
	exposure_note_print(&exposed, k->operand);
	return (code);
}

static int
check_named_log(struct checking *k, const char *name)
{
	enum bk_status status;
	int64_t *ids;
	int code;

	status = named_log_ledger_ids(k->runtime, name, &ids, &k->n);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	k->ids = ids;
	k->name = name;
	code = check_ledgers(k);
	free(ids);
	return (code);
}

static int
check_one(const struct checking *defaults, const char *operand)
{
	struct bk_operand t = bk_operand_require(operand);
	struct checking k = *defaults;

	k.operand = operand;
	if (t.is_name)
		return (check_named_log(&k, t.text));
	k.ids = &t.ledger_id;
	k.n = 1;
	k.must_exist = true;
	return (check_ledgers(&k));
}

static int
check_all(const struct checking *defaults)
{
	struct checking k = *defaults;
	int64_t *ids;
	enum bk_status status = readable_list_all(k.runtime, &ids, &k.n);
	int code, metadata;

	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot list the ledgers"));
	k.ids = ids;
	if ((code = check_ledgers(&k)) == EX_NOPERM)
		bk_log(BK_LOG_ERROR,
		    "checking all ledgers needs the right 'read'");
	metadata = corrupt_metadata_report(k.runtime, ids, k.n);
	free(ids);
	return (metadata != EX_OK ? metadata : code);
}

int
check_operands(struct bk_runtime *s, char **operands, int n, bool deep,
    const struct rows_style *style, struct rate_plan *plan)
{
	struct checking k = {.runtime = s, .deep = deep, .plan = plan};
	int i, status = EX_OK, code;

	k.out = rows_open(columns, sizeof(columns) / sizeof(columns[0]), style);
	if (n == 0)
		status = check_all(&k);
	for (i = 0; i < n; i++) {
		code = check_one(&k, operands[i]);
		status = code != EX_OK ? code : status;
	}
	return (rows_close(k.out, status));
}

/* Make the auditor look for ledgers on lost bookies now. As in Apache
 * BookKeeper, the request consists of rewriting the cluster's lost-delay
 * setting with its current value. That setting is the time that a bookie may be
 * down before it counts as lost. */
static int
request_audit(struct bk_runtime *s)
{
	enum bk_status status;
	int64_t delay;

	rights_for_cluster(s, BK_INTENT_MANAGE);
	status = bk_underrep_delay(&s->tree, BK_NO_WATCH, &delay);
	if (status == BK_ENONODE) {
		bk_log(BK_LOG_ERROR,
		    "cannot request an audit: the cluster has no "
		    "auditor; start one with 'bk-ledger replicate "
		    "--follow'");
		return (EX_UNAVAILABLE);
	}
	if (status == BK_OK)
		status = bk_underrep_set_delay(&s->tree, delay);
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status, "cannot request an audit"));
}

int
command_check(int argc, char **argv)
{
	static const char *const examples[] = {"seq 1 9 | bk-add numbers",
	    "bk-ledger check", "bk-ledger check --deep numbers", NULL};
	struct bk_opt opts[] = {
	    {0, "deep", BK_OPT_FLAG, .value = &opt.deep,
		.help = "read and verify every replica of every entry"},
	    {0, "now", BK_OPT_FLAG, .value = &opt.now,
		.help = "make the auditor look for lost bookies now"},
	    ROWS_OPTS(opt.style),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "check",
	    .usage = "[OPTION...] [LEDGER|NAME...]",
	    .purpose =
		"list under-replicated ledger fragments; exit 1 if there are "
		"any",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv), status;
	struct bk_runtime *s;

	if (opt.now && i < argc)
		bk_usage("--now takes no operands");
	if (opt.now)
		bk_opt_warn_ignored((const char *[]){"deep", "json", "format",
					"human", NULL},
		    "with --now");
	s = require_cluster(opt.now ? NEED_REGISTRY : NEED_ALL_BOOKIES,
	    argc - i, argv + i);
	if (opt.now)
		status = request_audit(s);
	else
		status = check_operands(s, argv + i, argc - i, opt.deep,
		    &opt.style, NULL);
	return (status);
}
