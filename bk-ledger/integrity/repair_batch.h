/*
 * repair_batch.h - repairs a list of ledgers, several at a time, and blocks
 * until all have finished. Each failure is reported on standard error. The work
 * that has to wait for a slow or silent bookie comes last.
 */
#ifndef LEDGER_REPAIR_BATCH_H
#define LEDGER_REPAIR_BATCH_H

#include "bk-ledger/repair/copy/ledger_repair.h"

#include "connect/runtime.h"

#include <stddef.h>

struct repair_batch_options {
	/* Options for each repair. repair_batch_run() sets replicate.who,
	 * replicate.postpones and replicate.check.delays itself. */
	struct ledger_repair_options replicate;
	int jobs;           /* Concurrent repairs, 1 to 64. */
	const char *target; /* Label for the progress display. */
	/* *gave_up is set to true if any entry is recorded as lost. The pointer
	 * must not be NULL if replicate.lose is true. */
	bool *gave_up;
	/* If not NULL, this function is called a few times per second, outside
	 * the event loop. Once it returns true, the repairs are aborted and the
	 * exit status is EX_TEMPFAIL. */
	bool (*must_stop)(void *arg);
	void *arg;
};

/* Repair the ledgers and return an exit status. With -v, log each repaired
 * fragment. For each range of entries that is recorded as lost, print a line
 * with the ledger id, the range and the word "lost" on standard output. */
int repair_batch_run(struct bk_runtime *s, const int64_t *ids, size_t n,
    const struct repair_batch_options *options);

/* Return "HOST pid PID", in a static buffer, to identify this process in
 * locks. */
const char *repair_process_name(void);

#endif
