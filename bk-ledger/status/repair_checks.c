/*
 * repair_checks.c - checks that no ledger lacks replicas and that automatic
 * repair runs.
 *
 * Checking every ledger can take hours. The marks that the auditor has set
 * cover the old ledgers, and only the newest ledgers are checked directly.
 */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/repair_state.h"
#include "bk-ledger/repair/replica_check.h"

#include "base/clock.h"
#include "tool/connect/await.h"
#include "tool/format/rows.h"

#include <stdlib.h>

#define SAMPLE_LEDGERS 256
#define SAMPLE_TIMEOUT (3 * BK_SECOND)
#define SLOTS 8 /* Ledgers checked concurrently. */
/* The time within which a repair service ends an expired suspension. */
#define RESUME_MS 60000

struct slot {
	struct bk_await wait;
	struct replica_check *running; /* The check in progress, or NULL. */
	bool lacks_replicas;
};

/* Record whether the ledger lacks replicas. A bookie that merely responded too
 * slowly does not count, because check_bookies() reports those that hang. */
static void
on_checked(void *arg, enum bk_status status, struct check_result *c)
{
	struct slot *slot = arg;

	slot->running = NULL;
	for (size_t i = 0; status == BK_OK && i < c->nfragments; i++)
		for (int k = 0; k < c->quorum.ensemble_size; k++) {
			enum member_fault f = c->fragments[i].members[k].fault;

			if (f != FAULT_NONE && f != FAULT_UNRESPONSIVE)
				slot->lacks_replicas = true;
		}
	if (status == BK_OK)
		check_result_free(c);
	bk_await_done(&slot->wait, status);
}

/* Check the newest ledgers until the time is up, and return how many were
 * checked. Set the elements of `lacking` for those that lack replicas. */
static size_t
check_newest(const struct survey *v, bool *lacking)
{
	const struct replica_check_options options = {.deep = false};
	size_t n = v->nledgers < SAMPLE_LEDGERS ? v->nledgers : SAMPLE_LEDGERS;
	int64_t deadline = bk_clock_now() + SAMPLE_TIMEOUT;
	struct slot slots[SLOTS] = {0};
	size_t done, begun = 0;

	for (done = 0; done < n; done++) {
		struct slot *slot = &slots[done % SLOTS];

		for (; begun < n && begun < done + SLOTS; begun++) {
			struct slot *next = &slots[begun % SLOTS];

			*next = (struct slot){0};
			next->running = replica_check_start(&v->session->client,
			    v->ledgers[v->nledgers - 1 - begun], &options,
			    on_checked, next);
		}
		if (!bk_loop_run_until(v->session->loop, &slot->wait.done,
			deadline))
			break;
		lacking[v->nledgers - 1 - done] = slot->lacks_replicas;
	}
	for (size_t i = 0; i < SLOTS; i++)
		replica_check_abort(slots[i].running);
	return (done);
}

static int
by_value(const void *a, const void *b)
{
	int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

	return ((x > y) - (x < y));
}

/* Set the elements of `lacking` for the ledgers that are marked as
 * under-replicated. The mark of a deleted ledger is ignored. */
static enum bk_status
add_marks(const struct survey *v, bool *lacking)
{
	int64_t *ids;
	size_t n;
	enum bk_status status = repair_state_list_marked(v->session, &ids, &n);

	for (size_t i = 0; i < n && v->nledgers > 0; i++) {
		const int64_t *found = bsearch(&ids[i], v->ledgers, v->nledgers,
		    sizeof(*ids), by_value);

		if (found != NULL)
			lacking[found - v->ledgers] = true;
	}
	free(ids);
	return (status);
}

enum bk_status
check_replicas(struct survey *v)
{
	struct health *h = v->health;
	bool *lacking = calloc(v->nledgers + 1, sizeof(*lacking));
	size_t checked = 0, n = 0;
	enum bk_status status;

	if (lacking == NULL)
		return (BK_ENOMEM);
	if (!v->is_idle)
		checked = check_newest(v, lacking);
	status = add_marks(v, lacking);
	for (size_t i = 0; i < v->nledgers; i++)
		n += lacking[i];
	free(lacking);
	if (status != BK_OK)
		return (status);
	if (checked == v->nledgers)
		health_summary(h, HEALTH_REPLICAS,
		    "%zu of %zu ledger(s) under-replicated", n, v->nledgers);
	else
		health_summary(h, HEALTH_REPLICAS,
		    "%zu known to be under-replicated; %zu of %zu checked", n,
		    checked, v->nledgers);
	health_number(h, HEALTH_REPLICAS, "ledgers", (int64_t)v->nledgers);
	health_number(h, HEALTH_REPLICAS, "checked", (int64_t)checked);
	health_number(h, HEALTH_REPLICAS, "underreplicated", (int64_t)n);
	if (n > 0) {
		health_problem(h, HEALTH_REPLICAS,
		    "%s%zu ledger(s) have too few copies",
		    checked < v->nledgers ? "at least " : "", n);
		health_fix_ledger(h, "replicate", NULL, "");
	}
	return (BK_OK);
}

enum bk_status
check_repair(struct survey *v)
{
	struct health *h = v->health;
	struct repair_state r;
	enum bk_status status = repair_state_read(v->session, 0, &r);
	bool runs = r.auditor[0] != '\0';
	char until[BK_ROWS_TIME] = "";

	if (status != BK_OK)
		return (status);
	/* An expired suspension matters only if the running service, such as
	 * Apache's, does not end it. */
	if (r.until_ms > 0 && r.until_ms <= bk_wall_ms() &&
	    (!runs || bk_wall_ms() - r.until_ms < RESUME_MS))
		r.off = false;
	if (runs)
		health_summary(h, HEALTH_REPAIR, "%s; the auditor is %s",
		    r.off ? "suspended" : "running", r.auditor);
	else
		health_summary(h, HEALTH_REPAIR, "no repair service%s",
		    v->session->local ? "; one machine needs none" : "");
	if (r.off) {
		if (r.until_ms > 0)
			bk_rows_time(r.until_ms, until);
		health_problem(h, HEALTH_REPAIR,
		    "automatic repair is suspended%s%s",
		    r.until_ms > 0 ? " until " : "", until);
		health_fix_ledger(h, "replicate --on", NULL, "");
	}
	if (!runs && !v->session->local) {
		health_problem(h, HEALTH_REPAIR,
		    "nothing restores the replicas of a lost bookie");
		health_fix(h, "systemctl start bk-replicate",
		    "on two machines");
		health_fix_ledger(h, "replicate --follow", NULL,
		    "without systemd");
	}
	return (BK_OK);
}
