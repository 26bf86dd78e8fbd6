/* retire_check.h - decides whether the cluster can do without a bookie. */
#ifndef LEDGER_RETIRE_CHECK_H
#define LEDGER_RETIRE_CHECK_H

#include "base/log.h"
#include "tool/connect/session.h"

struct retire_check {
	const char *bookie;
	/* Check only that each ledger can be moved, and ignore the disk space,
	 * the needs of writers and held-back ledgers. */
	bool force;
	enum bk_severity severity; /* How to log an obstacle. */
};

/*
 * Check that the other writable bookies can take every ledger of the bookie,
 * have the space for them, and are enough for the ensemble sizes in use. Change
 * nothing. Log the first obstacle, and return an exit status.
 */
int retire_check(struct bk_session *s, const struct retire_check *c);

/* Check that the bookie holds back no ledgers, which have no metadata and so
 * cannot be moved, and return an exit status. A bookie that cannot report
 * passes the check, but *holds_none is then false. */
int retire_check_held(struct bk_session *s, const struct retire_check *c,
    bool *holds_none);

/* Warn if writers will fail while the bookie is read-only. */
void retire_check_read_only(struct bk_session *s, const char *bookie);

/* List the ledgers that depend on the bookie, in ascending order, and return an
 * exit status. The caller frees *ids, even after a failure. */
int retire_list_ledgers(struct bk_session *s, const char *bookie, int64_t **ids,
    size_t *n);

#endif
