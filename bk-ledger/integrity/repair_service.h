/* repair_service.h - the automatic repair service, "replicate --follow". */
#ifndef LEDGER_REPAIR_SERVICE_H
#define LEDGER_REPAIR_SERVICE_H

#include "bk-ledger/repair/copy/ledger_repair.h"

#include "connect/runtime.h"

struct repair_service_options {
	struct ledger_repair_options replicate;
	int jobs;
	/* Nanoseconds between replica checks of all ledgers; 0 disables
	 * them. */
	int64_t check_interval;
	int ready_fd; /* Descriptor to signal readiness on, or -1. */
};

/* Detect lost bookies and repair the ledgers that are marked as
 * under-replicated. Return 0 after a signal, or another exit status if the
 * metadata store fails permanently. */
int repair_service_run(struct bk_runtime *s,
    const struct repair_service_options *o);

#endif
