/*
 * repair_state.h - the cluster-wide state of automatic repair.
 *
 * The state is kept in the under-replication tree of the metadata store, which
 * is shared with Apache's autorecovery.
 */
#ifndef LEDGER_REPAIR_STATE_H
#define LEDGER_REPAIR_STATE_H

#include "connect/runtime.h"

struct repair_state {
	bool off;
	/* Wall-clock time at which repair resumes, or 0 if none is set. */
	int64_t until_ms;
	/* The process that is elected to look for lost bookies, or "" if there
	 * is none. */
	char auditor[256];
	/* Seconds that a bookie may be down before it counts as lost; -1 if not
	 * set. */
	int64_t delay_s;
	/* Wall-clock time at which the replicas of all ledgers were last
	 * checked, or -1 if it is unknown. */
	int64_t checked_ms;
};

/* Read the state of automatic repair into *r. If repair was switched off until
 * a time that has passed by the wall-clock time now_ms, also switch it on
 * again. With now_ms = 0, nothing is changed. Return BK_OK or the error of the
 * metadata store. */
enum bk_status repair_state_read(struct bk_runtime *s, int64_t now_ms,
    struct repair_state *r);
/* Print the state and every under-replicated ledger. Return an exit status. */
int repair_state_print(struct bk_runtime *s, bool json);
/* List the ledgers that are marked as under-replicated, in no particular order.
 * The caller frees *ids, even after a failure. */
enum bk_status repair_state_list_marked(struct bk_runtime *s, int64_t **ids,
    size_t *n);
/* Remove the under-replication marks that the retirement of a bookie created.
 * These are the marks that name only this bookie and were created at or after
 * since_ms, a time of the metadata store's clock. */
enum bk_status repair_state_unmark(struct bk_runtime *s, const char *bookie,
    int64_t since_ms);
/*
 * Disable automatic repair for off_for nanoseconds, or enable it if off_for is
 * 0. Return an exit status.
 */
int repair_state_switch(struct bk_runtime *s, int64_t off_for);

#endif
