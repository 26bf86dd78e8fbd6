/*
 * repair_checks.c - checks that no ledger lacks replicas and that automatic
 * repair runs.
 *
 * The cluster is healthy only if every ledger has been checked, which can take
 * long. Once any problem is known, the check therefore has a time limit, and it
 * goes from the newest ledger to the oldest. A ledger that is marked as
 * under-replicated is reported even if the check does not reach it.
 *
 * A request does not time out while its response arrives, so a response that is too
 * slow also starts the time limit. The replicas on that bookie are unknown, which is
 * not a problem. A ledger that the limit cuts off is a problem, because it may lack
 * replicas on any bookie. A bookie that has been reported for its response time is not
 * asked at all, so that it cannot use up the limit.
 */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/bookie/bookie_speed.h"
#include "bk-ledger/common/bookie/repair_state.h"
#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/readable.h"
#include "bk-ledger/repair/check/check_queue.h"
#include "bk-ledger/repair/check/exposure.h"
#include "bk-ledger/status/few_copies.h"
#include "bk-ledger/status/lost_ledgers.h"
#include "bk-ledger/status/repair_cause.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "meta/chain/index_nodes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define CHECK_TIMEOUT (5 * BK_SECOND)
/* Shorter than CHECK_TIMEOUT, so that the findings on the other bookies count. */
#define RESPONSE_LIMIT (4 * BK_SECOND)
#define HEAVY 32    /* Large ledgers checked concurrently. */
#define SLOW_MAX 64 /* Further slow bookies are asked like any other. */
/* Automatic repair can be switched off until a given time. If a repair service
 * is running but repair is still off this many milliseconds after that time,
 * that is reported as a problem. */
#define RESUME_MS 60000

/* The result of checking the replicas of one ledger. A word index is EXPENDABLE
 * whatever its state, because no search depends on it. A hub's ledger is BARRED if this
 * program's key may not read it. */
enum verdict {
	UNCHECKED,
	INTACT,
	EXPENDABLE,
	BARRED,
	UNDER_REPLICATED,
	NO_COPY,
	CORRUPT_METADATA
};

/* Turn the result of a replica check into a verdict. If a bookie timed out or
 * denied access, the ledger counts as unchecked, because the bookie may well
 * have its replicas. check_bookies() reports unresponsive bookies. */
static enum verdict
judge(const struct check_result *c)
{
	enum verdict verdict = c->refusal.status == BK_OK ? INTACT : UNCHECKED;

	for (size_t i = 0; i < c->nfragments; i++) {
		const struct fragment *f = &c->fragments[i];
		struct bk_run unreadable;
		bool slow = false;

		for (int k = 0; k < c->quorum.ensemble_size; k++)
			if (f->members[k].fault == FAULT_UNRESPONSIVE)
				slow = true;
			else if (f->members[k].fault != FAULT_NONE)
				verdict = UNDER_REPLICATED;
		if (slow && verdict == INTACT)
			verdict = UNCHECKED;
		if (!slow &&
		    (fragment_find_unreadable(c, f, &unreadable) ||
			fragment_end_is_unknown(c, f)))
			return (NO_COPY);
	}
	return (verdict);
}

static enum verdict
judge_result(struct bk_runtime *s, enum bk_status status,
    const struct check_result *c)
{
	if (status == BK_OK && c->refusal.status == BK_EACCESS &&
	    readable_is_barred(s, &c->meta))
		return (BARRED);
	if (status == BK_OK)
		return (
		    bk_index_chain_id(&c->meta) >= 0 ? EXPENDABLE : judge(c));
	if (status == BK_EBADMETA)
		return (CORRUPT_METADATA);
	return (status == BK_ENOLEDGER ? INTACT : UNCHECKED);
}

static void
note_corrupt(struct ensemble_need *need, int64_t id)
{
	(void)snprintf(need->corrupt_ledger, sizeof(need->corrupt_ledger),
	    "%" PRId64, id);
	(void)snprintf(need->corrupt, sizeof(need->corrupt), "ledger %" PRId64,
	    id);
}

/* Return whether an unchecked ledger lacks only the responses of slow bookies. */
static bool
is_only_slow(enum bk_status status, const struct check_result *c)
{
	return (
	    status == BK_OK && !c->has_silent && c->refusal.status == BK_OK);
}

/* Store the ids of the bookies that respond slowly, and return their number. */
static size_t
list_slow(const struct bookie_list *l, const char *ids[SLOW_MAX])
{
	size_t n = 0;

	for (size_t i = 0; i < l->n && n < SLOW_MAX; i++)
		if (bookie_is_slow_at(l, &l->item[i], BOOKIE_RESPONSE))
			ids[n++] = l->item[i].id;
	return (n);
}

/* Check the replicas of the ledgers, newest first, and store the results in
 * `verdicts`, `causes`, `named`, `few` and `exposed`. Return whether an error or the time
 * limit left a ledger unchecked. A gate's client that may monitor but not read has no
 * error. */
static bool
check_ledgers(const struct survey *v, enum verdict *verdicts,
    struct repair_causes *causes, struct lost_ledgers *named,
    struct few_copies *few, size_t exposed[EXPOSURE_NONE + 1])
{
	struct bk_env *env = v->runtime->env;
	int64_t deadline = bk_now(env) + CHECK_TIMEOUT;
	bool is_limited = health_has_problem(v->health), failed = false;
	bool is_gated = strcmp(v->runtime->meta->kind, "gate") == 0,
	     lacks_right = false;
	const char *slow[SLOW_MAX];
	struct check_queue q = {.client = &v->runtime->client,
	    .ids = v->ledgers,
	    .n = v->nledgers,
	    .backwards = true,
	    .options = {.exhaustive = true,
		.response_limit = RESPONSE_LIMIT,
		.slow = slow,
		.nslow = list_slow(&v->bookies, slow)},
	    .heavy = HEAVY};

	/* The embedded store's short timeout suits readers, which can try another
	 * bookie. Here, it would turn a pause of a healthy bookie into a problem. */
	if (!is_limited)
		q.client->request_timeout = BK_REQUEST_TIMEOUT;
	for (size_t at = v->nledgers; at-- > 0;) {
		struct check_result *c;
		enum bk_status status = check_queue_take(&q,
		    is_limited ? deadline - bk_now(env) : BK_FOREVER, &c);

		verdicts[at] = judge_result(v->runtime, status, c);
		lacks_right |= is_gated && status == BK_OK &&
		    c->refusal.status == BK_EACCESS && verdicts[at] != BARRED;
		if (verdicts[at] == UNCHECKED && !is_only_slow(status, c))
			failed = true;
		else if (verdicts[at] == UNCHECKED && !is_limited)
			deadline = bk_now(env) + CHECK_TIMEOUT;
		is_limited |= verdicts[at] != INTACT &&
		    verdicts[at] != EXPENDABLE && verdicts[at] != BARRED;
		if (verdicts[at] == UNDER_REPLICATED)
			repair_causes_add(causes, v->ledgers[at], c);
		if (verdicts[at] == NO_COPY)
			lost_ledgers_consider(named, v->ledgers[at], c);
		if (status == BK_OK)
			few_copies_add(few, &c->meta);
		if (status == BK_OK &&
		    bk_registry_has_several_machines(v->runtime->registry))
			exposed[exposure_of_ledger(q.client, c)]++;
		check_result_free(c);
	}
	return (failed && !lacks_right);
}

/* Add the ledgers that have an under-replication mark in the metadata store to
 * `verdicts`. Marks of deleted ledgers are ignored. */
static enum bk_status
add_marks(const struct survey *v, enum verdict *verdicts)
{
	int64_t *ids;
	size_t n;
	enum bk_status status = repair_state_list_marked(v->runtime, &ids, &n);

	for (size_t i = 0; i < n && v->nledgers > 0; i++) {
		const int64_t *found = bsearch(&ids[i], v->ledgers, v->nledgers,
		    sizeof(*ids), ledger_id_compare);

		if (found != NULL &&
		    (verdicts[found - v->ledgers] == UNCHECKED ||
			verdicts[found - v->ledgers] == BARRED ||
			verdicts[found - v->ledgers] == INTACT))
			verdicts[found - v->ledgers] = UNDER_REPLICATED;
	}
	free(ids);
	return (status);
}

/* Note the ledgers that depend on one machine. `exposed` has the number of each kind. */
static void
note_exposed(struct health *h, const size_t *exposed)
{
	char advice[EXPOSURE_ADVICE_SIZE];
	size_t total = 0;

	for (enum exposure kind = 0; kind < EXPOSURE_NONE; kind++) {
		if (exposed[kind] == 0)
			continue;
		health_note(h, HEALTH_REPLICAS,
		    "; the loss of one machine would destroy %zu %sledger(s); %s",
		    exposed[kind], total > 0 ? "more " : "",
		    exposure_advice(kind, NULL, advice));
		total += exposed[kind];
	}
	if (total > 0)
		health_number(h, HEALTH_REPLICAS, "on_one_machine",
		    (int64_t)total);
}

enum bk_status
check_replicas(struct survey *v)
{
	struct health *h = v->health;
	enum verdict *verdicts = xcalloc(v->nledgers + 1, sizeof(*verdicts));
	size_t checked = 0, n = 0, lost = 0, exposed[EXPOSURE_NONE + 1] = {0};
	size_t total = 0;
	struct few_copies few = {.survey = v};
	struct lost_ledgers named = {.survey = v};
	struct repair_causes causes;
	enum bk_status status;
	bool failed;

	repair_causes_init(&causes, v);
	failed = check_ledgers(v, verdicts, &causes, &named, &few, exposed);
	repair_causes_fini(&causes);
	status = add_marks(v, verdicts);
	for (size_t i = 0; i < v->nledgers; i++) {
		if (verdicts[i] == BARRED)
			continue;
		total++;
		lost += verdicts[i] == NO_COPY;
		n += verdicts[i] == UNDER_REPLICATED || verdicts[i] == NO_COPY;
		checked +=
		    verdicts[i] != UNCHECKED && verdicts[i] != CORRUPT_METADATA;
		if (verdicts[i] == CORRUPT_METADATA)
			note_corrupt(&v->need, v->ledgers[i]);
	}
	free(verdicts);
	if (status != BK_OK) {
		few_copies_fini(&few);
		return (status);
	}
	if (checked == total)
		health_summary(h, HEALTH_REPLICAS,
		    "%zu of %zu ledger(s) under-replicated", n, total);
	else
		health_unknown(h, HEALTH_REPLICAS,
		    "only %zu of %zu ledger(s) checked; run 'bk-ledger check'",
		    checked, total);
	if (total < v->nledgers)
		health_note(h, HEALTH_REPLICAS,
		    "; skipped %zu hub ledger(s) that this key may not read",
		    v->nledgers - total);
	health_number(h, HEALTH_REPLICAS, "ledgers", (int64_t)v->nledgers);
	health_number(h, HEALTH_REPLICAS, "checked", (int64_t)checked);
	health_number(h, HEALTH_REPLICAS, "underreplicated", (int64_t)n);
	few_copies_report(&few);
	few_copies_fini(&few);
	note_exposed(h, exposed);
	lost_ledgers_report(&named);
	if (lost > named.n) {
		health_problem(h, HEALTH_REPLICAS,
		    "%zu ledger(s) have entries with no available copy",
		    lost - named.n);
		health_fix_ledger(h, "check", NULL,
		    "prints the remedy for each ledger");
	}
	if (n > lost)
		repair_causes_report(&causes, n - lost, checked < total);
	if (failed && checked < total && !health_has_problem(h) &&
	    v->need.corrupt[0] == '\0') {
		health_problem(h, HEALTH_REPLICAS,
		    "%zu ledger(s) could not be checked", total - checked);
		health_fix_ledger(h, "check", NULL, "prints the cause");
	}
	return (BK_OK);
}

static bool
is_embedded(const struct survey *v)
{
	return (v->runtime->local || v->runtime->meta->serves_embedded);
}

enum bk_status
check_repair(struct survey *v)
{
	struct health *h = v->health;
	struct repair_state r;
	enum bk_status status = repair_state_read(v->runtime, 0, &r);
	bool runs = r.auditor[0] != '\0';
	char until[ROWS_TIME] = "";

	if (status != BK_OK)
		return (status);
	/* Repair may have been switched off until a time that has passed.
	 * Report it as on, because a repair service will switch it on when it
	 * next checks. Still report it as off if a running service, such as
	 * Apache's, has not done so within RESUME_MS. */
	if (r.until_ms > 0 && r.until_ms <= bk_wall_ms() &&
	    (!runs || bk_wall_ms() - r.until_ms < RESUME_MS))
		r.off = false;
	if (runs)
		health_summary(h, HEALTH_REPAIR, "%s; the auditor is %s",
		    r.off ? "suspended" : "running", r.auditor);
	else if (r.off)
		health_summary(h, HEALTH_REPAIR,
		    "suspended; no repair service");
	else
		health_summary(h, HEALTH_REPAIR, "no repair service%s",
		    is_embedded(v) ? "; one machine needs none" : "");
	if (r.off) {
		if (r.until_ms > 0)
			rows_time(r.until_ms, until);
		health_problem(h, HEALTH_REPAIR,
		    "automatic repair is suspended%s%s",
		    r.until_ms > 0 ? " until " : "", until);
		health_fix_ledger(h, "replicate --on", NULL, "");
	}
	if (!runs && !is_embedded(v)) {
		health_problem(h, HEALTH_REPAIR,
		    "nothing restores the replicas of a lost bookie");
		health_fix(h, "systemctl restart bk-replicate",
		    "on two machines");
		health_fix_ledger(h, "replicate --follow", NULL,
		    "without systemd");
	}
	return (BK_OK);
}
