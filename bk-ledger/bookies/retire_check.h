/* retire_check.h - decides whether the cluster can do without a bookie. */
#ifndef LEDGER_RETIRE_CHECK_H
#define LEDGER_RETIRE_CHECK_H

#include "base/log/log.h"
#include "connect/runtime.h"

struct retire_check {
	const char *bookie;
	/* If true, check only that each ledger can be copied to another bookie.
	 * Do not check the free disk space, that enough bookies remain for
	 * writers, or whether the bookie stores ledgers that have lost their
	 * metadata. */
	bool force;
	enum bk_severity severity; /* The log level for a failed check. */
};

/*
 * Check that the cluster can do without the bookie. The other writable bookies
 * must be able to take all its ledgers, must have the disk space for them, and
 * must be enough for the ensemble sizes in use. Log the first check that fails,
 * and return an exit status. Nothing is changed. A ledger with corrupt metadata does
 * not fail the check, so that the others can move.
 */
int retire_check(struct bk_runtime *s, const struct retire_check *c);

/*
 * Check that the bookie stores no ledgers whose metadata may have been lost,
 * and return an exit status. Without metadata, such ledgers cannot be moved to
 * other bookies. Set *holds_none to true if the bookie reports that it has no
 * such ledger. A bookie that cannot be queried passes the check, but
 * *holds_none is then false.
 */
int retire_check_held(struct bk_runtime *s, const struct retire_check *c,
    bool *holds_none);

/* Warn if writers will fail while the bookie is read-only. */
void retire_check_read_only(struct bk_runtime *s, const char *bookie);

/* List the ledgers that depend on the bookie, in ascending order, and return an
 * exit status. A ledger whose metadata is unreadable is an error, but the others are still
 * listed. The caller frees *ids, even after a failure. */
int retire_list_ledgers(struct bk_runtime *s, const char *bookie, int64_t **ids,
    size_t *n);

#endif
