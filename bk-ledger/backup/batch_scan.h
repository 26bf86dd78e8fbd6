/* batch_scan.h - finds all intact batches with a ledger's id in a file, and groups them. */
#ifndef LEDGER_BATCH_SCAN_H
#define LEDGER_BATCH_SCAN_H

#include "bk-ledger/backup/batch_map.h"

/* An entry's id, the ledger's length up to that entry, and its time. */
struct run_edge {
	int64_t id, length, time_ms;
};

/* A series of batches, of which the first and the last one are intact. */
struct batch_run {
	off_t start, end;
	struct run_edge first, last;
	/* The end of a damaged batch within which the run starts, or a lower offset. */
	off_t container_end;
	/* Only batch_map.c uses this. */
	enum { RUN_PLAUSIBLE, RUN_CERTAIN, RUN_FOREIGN, RUN_SUSPECT } verdict;
};

/* Return whether one file could have both runs, with damaged batches between them. */
bool batch_run_may_precede(const struct batch_run *a,
    const struct batch_run *b);
/* Like batch_run_may_precede(), for a file of the ledger `m`. */
bool batch_run_fits_before(const struct batch_run *a, const struct batch_run *b,
    const struct bk_ledger_meta *m);

/* Read the file once. Append the offset of each batch to m->offsets, and each run to *runs,
 * which the caller frees. The first run starts the file, and may be empty. Return 0, or -1
 * with errno. */
int batch_scan(struct batch_map *m, FILE *file, struct batch_run **runs,
    size_t *nruns);

#endif
