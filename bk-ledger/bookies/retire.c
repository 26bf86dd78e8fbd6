/*
 * retire.c - moves all ledgers off a bookie and removes it from the cluster.
 *
 * The bookie's cookie is deleted last. Until then, the cookie prevents a bookie
 * with empty directories from starting under this id while ledgers still refer
 * to it.
 */
#include "bk-ledger/bookies/retire.h"

#include "bk-ledger/common/admin_command.h"
#include "bk-ledger/common/ledger.h"
#include "bk-ledger/common/repair_state.h"
#include "bk-ledger/integrity/repair_batch.h"
#include "bk-ledger/repair/audit.h"

#include "base/clock.h"
#include "base/log.h"
#include "meta/underrep/underrep.h"
#include "tool/connect/await.h"
#include "tool/report/progress.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

#define ROUNDS 3
#define JOBS 4

static bool
depends_on(const struct bk_ledger_meta *m, const char *bookie)
{
	size_t s;

	for (s = 0; s < m->nfragments; s++)
		if (bk_fragment_needed(m, s) &&
		    bk_fragment_has_bookie(m, &m->fragments[s], bookie))
			return (true);
	return (false);
}

/* List the ledgers that still depend on the bookie. The caller frees *ids. */
static enum bk_status
find_dependent_ledgers(struct bk_session *s, const char *bookie, int64_t **ids,
    size_t *n)
{
	enum bk_status status = ledger_list_all(s, ids, n);
	struct bk_progress_state now = {.total = *n};
	const struct bk_progress_work work = {
	    .target = bookie,
	    .what = "ledgers scanned",
	    .look = bk_progress_copy,
	    .arg = &now,
	};
	struct bk_progress *progress = bk_progress_new(s->loop, &work);
	struct bk_ledger_meta m;
	size_t i, kept = 0;

	for (i = 0; status == BK_OK && i < *n; now.n = ++i) {
		status = ledger_read(s, (*ids)[i], &m, NULL);
		if (status == BK_ENOLEDGER) {
			status = BK_OK;
			continue;
		}
		if (status != BK_OK)
			break;
		if (depends_on(&m, bookie))
			(*ids)[kept++] = (*ids)[i];
		bk_ledger_meta_fini(&m);
	}
	bk_progress_free(progress);
	*n = kept;
	return (status);
}

static int
print_dependent_ledgers(struct bk_session *s, const char *bookie)
{
	int64_t *ids = NULL;
	size_t i, n;
	enum bk_status status = find_dependent_ledgers(s, bookie, &ids, &n);

	if (status != BK_OK) {
		free(ids);
		return (bk_session_fail(status,
		    "cannot find the ledgers of the bookie"));
	}
	for (i = 0; i < n; i++)
		(void)printf("%" PRId64 "\n", ids[i]);
	free(ids);
	return (EX_OK);
}

static void
audited(void *arg, enum bk_status status, const struct audit_result *result)
{
	(void)result;
	bk_await_done(arg, status);
}

/* Mark the bookie's ledgers as under-replicated, so that running repair
 * services copy them to other bookies. */
static enum bk_status
mark_all(struct bk_session *s, const char *bookie)
{
	struct bk_await w = {0};
	struct audit_options o = {.only = bookie, .now_ms = bk_wall_ms()};
	enum bk_status status;

	bk_underrep_open(&s->tree, bk_await_done, &w);
	if ((status = bk_await(&w, s->loop)) != BK_OK)
		return (status);
	if (audit_start(&s->client, &o, audited, &w) == NULL)
		return (BK_ENOMEM);
	return (bk_await(&w, s->loop));
}

/* Repair ledgers until none depends on the bookie or a repair fails. */
static int
move_ledgers(struct bk_session *s, const char *bookie)
{
	const char *avoid[] = {bookie};
	struct repair_batch_options o = {
	    .replicate =
		{
		    .check = {.avoid = avoid, .navoid = 1},
		    .grace = LEDGER_REPAIR_GRACE,
		    .lock_wait = 2 * LEDGER_REPAIR_GRACE,
		},
	    .jobs = JOBS,
	    .target = bookie,
	};
	int round, code = EX_OK;

	for (round = 0; round < ROUNDS; round++) {
		int64_t *ids = NULL;
		size_t n = 0;
		enum bk_status status =
		    find_dependent_ledgers(s, bookie, &ids, &n);

		if (status != BK_OK || n == 0) {
			free(ids);
			return (status == BK_OK ?
				EX_OK :
				bk_session_fail(status,
				    "cannot find the ledgers of the bookie"));
		}
		code = repair_batch_run(s, ids, n, &o);
		free(ids);
		if (code != EX_OK)
			return (code);
	}
	bk_log(BK_LOG_ERROR,
	    "bookie %s: cannot be retired yet because writers keep "
	    "placing new ledgers on it; run this command again",
	    bookie);
	return (EX_TEMPFAIL);
}

static void
removed(void *arg, enum bk_status status, const struct bk_meta_reply *r)
{
	(void)r;
	bk_await_done(arg, status == BK_ENONODE ? BK_OK : status);
}

static int
remove_identity(struct bk_session *s, const char *bookie)
{
	struct bk_await w = {0};

	bk_cookie_remove(&s->tree, bookie, removed, &w);
	if (bk_await(&w, s->loop) == BK_OK) {
		bk_admin_remove_bookie(&s->tree, bookie, bk_await_done, &w);
		(void)bk_await(&w, s->loop);
	}
	if (w.status != BK_OK)
		return (bk_session_fail(w.status, "bookie %s", bookie));
	return (EX_OK);
}

/* Tell the bookie to exit, wait until it has, and delete its cookie and admin
 * flags. A bookie that does not accept admin commands must be stopped by the
 * operator. */
static int
stop_and_remove(struct bk_session *s, const char *bookie)
{
	char text[256];

	if (bk_registry_find(s->registry, bookie) != NULL)
		(void)admin_command_send(s, bookie, "leave", "", text,
		    sizeof(text));
	if (admin_await_exit(s, bookie))
		return (remove_identity(s, bookie));
	bk_log(BK_LOG_ERROR,
	    "bookie %s: no ledger uses it any more, but it is still "
	    "running; stop it, then run this command again",
	    bookie);
	return (EX_TEMPFAIL);
}

int
retire_bookie(struct bk_session *s, const char *bookie, bool wait, bool dry)
{
	bool is_running = bk_registry_find(s->registry, bookie) != NULL;
	enum bk_status status;
	int code;

	if (dry)
		return (print_dependent_ledgers(s, bookie));
	status = admin_flags_set(s, bookie, BK_ADMIN_FLAG_RETIRE, true);
	if (status != BK_OK)
		return (bk_session_fail(status, "bookie %s", bookie));
	if (is_running && !admin_await_mode(s, bookie, true)) {
		(void)admin_flags_set(s, bookie, BK_ADMIN_FLAG_RETIRE, false);
		bk_log(BK_LOG_ERROR,
		    "bookie %s: did not become read-only, so it cannot "
		    "be retired while running; stop it first",
		    bookie);
		return (EX_UNAVAILABLE);
	}
	if ((status = mark_all(s, bookie)) != BK_OK)
		return (bk_session_fail(status, "bookie %s", bookie));
	if (!wait)
		return (EX_OK);
	code = move_ledgers(s, bookie);
	return (code == EX_OK ? stop_and_remove(s, bookie) : code);
}
