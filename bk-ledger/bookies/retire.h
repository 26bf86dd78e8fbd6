/* retire.h - permanently decommissions a bookie, or cancels that. */
#ifndef LEDGER_RETIRE_H
#define LEDGER_RETIRE_H

#include "connect/runtime.h"

struct retire_options {
	/* If true, complete the retirement before returning: copy the ledgers
	 * to other bookies, stop the bookie and delete its cookie. */
	bool wait;
	/* If true, skip the checks of disk space, of ensemble sizes and of
	 * ledgers whose metadata may have been lost. */
	bool force;
	bool dry_run; /* Only print the ledgers that depend on the bookie. */
	/* With `wait`: the bytes to copy per second in total; 0 for no limit. */
	int64_t rate;
};

/*
 * Set the retire flag, which makes the bookie read-only, and mark all its
 * ledgers as under-replicated so that the repair services move them. Return an
 * exit status.
 *
 * The repair services would ignore a rate limit. With one, the bookie is therefore only
 * read-only while this process moves the ledgers, and gets the retire flag afterwards.
 *
 * If the cluster cannot do without the bookie, change nothing. If this call
 * sets the flag and then fails to move the ledgers, or a signal interrupts it,
 * cancel the retirement. After a signal, the process dies of that signal.
 */
int retire_bookie(struct bk_runtime *s, const char *bookie,
    const struct retire_options *o);

/* Clear the retire flag, if it is set, and remove the under-replication marks
 * that the retirement caused. Ledgers that have already moved stay on their new
 * bookies. */
enum bk_status retire_cancel(struct bk_runtime *s, const char *bookie);

#endif
