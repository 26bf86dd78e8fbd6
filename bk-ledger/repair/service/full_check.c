/*
 * full_check.c - checks the replicas of all ledgers. It checks one ledger at a
 * time, to keep the load on the bookies low.
 */
#include "bk-ledger/repair/service/full_check.h"

#include "bk-ledger/repair/copy/ledger_repair.h"

#include "base/array.h"
#include "env/fiber.h"
#include "meta/ledger/all_ledgers.h"
#include "meta/underrep/underrep.h"

#include <stdlib.h>
#include <string.h>

/* Copies in transit get this long to make progress. */
#define TRANSIT_TIME (3 * BK_SECOND)

/* Return whether the bookie at this ensemble position is a reason to mark the
 * ledger. A mark for an open fragment makes Apache's workers fence the writer. */
static bool
needs_mark(const struct check_result *c, const struct fragment *f, int position,
    const struct outages *outages)
{
	const struct member_check *m = &f->members[position];

	switch (m->fault) {
	case FAULT_LOST:
		return (!outages_may_return(outages,
		    c->meta.fragments[f->fragment_index].bookies[position]));
	case FAULT_UNRESPONSIVE:
		/* If no replica can be read, this process may be cut off. */
		return (f->closed && fragment_min_replicas(c, f) > 0);
	case FAULT_MISSING_ENTRIES:
		/* The refill task copies the entries of open fragments. */
		return (f->closed || m->in_limbo);
	default:
		return (m->fault != FAULT_NONE);
	}
}

/* Collect up to max distinct ids of faulty bookies, and return their number. */
static size_t
collect_faulty_bookies(const struct check_result *c,
    const struct outages *outages, const char **ids, size_t max)
{
	size_t f, n = 0;
	int p;

	for (f = 0; f < c->nfragments; f++) {
		const struct fragment *at = &c->fragments[f];

		for (p = 0; p < c->quorum.ensemble_size; p++) {
			const char *id =
			    c->meta.fragments[at->fragment_index].bookies[p];

			if (needs_mark(c, at, p, outages) && n < max &&
			    !bk_is_among(id, ids, n))
				ids[n++] = id;
		}
	}
	return (n);
}

static bool
has_unseen_copies(const struct check_result *c)
{
	for (size_t s = 0; s < c->nfragments; s++)
		for (int p = 0; p < c->quorum.ensemble_size; p++)
			if (c->fragments[s].members[p].fault >=
			    FAULT_UNRESPONSIVE)
				return (true);
	return (false);
}

/* Check a ledger, and if a bookie does not respond, check it again after the grace
 * period. *has_failed records that a bookie has stayed silent for that long, so that
 * its other ledgers cause no further wait. */
static enum bk_status
check_with_grace(struct bk_client *c, int64_t id, struct delays *delays,
    bool *has_failed, struct check_result **found)
{
	const struct replica_check_options plain = {.delays = delays};
	enum bk_status status = replica_check_run(c, id, &plain, found);

	if (status != BK_OK || *has_failed || !check_result_has_unknown(*found))
		return (status);
	check_result_free(*found);
	if ((status = bk_sleep(c->env, LEDGER_REPAIR_GRACE)) == BK_OK &&
	    (status = replica_check_run(c, id, &plain, found)) == BK_OK)
		*has_failed = check_result_has_unknown(*found);
	return (status);
}

/* Count the copies that bookies lack in closed fragments. */
static uint64_t
count_missing(const struct check_result *c)
{
	uint64_t n = 0;

	for (size_t s = 0; s < c->nfragments; s++)
		for (int p = 0;
		     c->fragments[s].closed && p < c->quorum.ensemble_size; p++)
			n += bk_runs_count(&c->fragments[s].members[p].missing,
			    INT64_MAX);
	return (n);
}

/* A writer ends a fragment once the ack quorum has its entries, so further copies may
 * be in transit. Repeat the check for as long as fewer of them are missing. */
static enum bk_status
await_copies(struct bk_client *c, int64_t id, struct delays *delays,
    bool *has_failed, struct check_result **found)
{
	enum bk_status status = BK_OK;
	uint64_t before = UINT64_MAX, n;

	while (
	    status == BK_OK && (n = count_missing(*found)) > 0 && n < before) {
		before = n;
		check_result_free(*found);
		if ((status = bk_sleep(c->env, TRANSIT_TIME)) == BK_OK)
			status =
			    check_with_grace(c, id, delays, has_failed, found);
	}
	return (status);
}

static enum bk_status
check_ledger(struct bk_client *c, int64_t id, const struct audit_options *o,
    bool *has_failed, struct audit_result *result)
{
	const char *ids[BK_ENSEMBLE_MAX];
	struct check_result *found;
	enum bk_status status =
	    check_with_grace(c, id, o->delays, has_failed, &found);
	size_t n;

	/* After the first real loss, waiting would only delay the repairs. */
	if (status == BK_OK && result->marked == 0)
		status = await_copies(c, id, o->delays, has_failed, &found);
	if (status == BK_ENOMEM || status == BK_ESTORE ||
	    status == BK_ECANCELED)
		return (status);
	result->ledgers++;
	if (status != BK_OK)
		return (BK_OK);
	n = collect_faulty_bookies(found, o->outages, ids, BK_ENSEMBLE_MAX);
	if (n > 0)
		status = bk_underrep_mark(c->tree, id, ids, n, o->now_ms);
	if (status == BK_EBADMETA || status == BK_ETOOBIG)
		status = BK_OK;
	result->unseen += n == 0 && has_unseen_copies(found);
	result->marked += n > 0 && status == BK_OK;
	check_result_free(found);
	return (status);
}

enum bk_status
full_check_run(struct bk_client *c, const struct audit_options *options,
    struct audit_result *result)
{
	bool has_failed = false;
	int64_t *ids;
	size_t n;
	enum bk_status status = bk_all_ledgers(c->tree, &ids, &n);

	*result = (struct audit_result){0};
	for (size_t i = 0; status == BK_OK && i < n; i++)
		status = check_ledger(c, ids[i], options, &has_failed, result);
	free(ids);
	return (status);
}
