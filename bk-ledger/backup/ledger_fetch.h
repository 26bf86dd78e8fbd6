/* ledger_fetch.h - copies a ledger's entries from its bookies to a file. All functions block. */
#ifndef LEDGER_BACKUP_LEDGER_FETCH_H
#define LEDGER_BACKUP_LEDGER_FETCH_H

#include "bk-ledger/backup/ledger_file.h"

/* The end of a ledger at some moment. */
struct ledger_end {
	int64_t confirmed; /* All entries up to this one must exist. */
	int64_t stored;    /* No later entry had been acknowledged. */
	bool is_uncertain; /* The bookies may have lost later entries. */
};

/* The caller sets the members of the first group, zeroes the others, and frees `gaps`. */
struct ledger_fetch {
	struct bk_client *c;
	int64_t id;
	struct ledger_end end;
	/* The sizes of the copied entries are added to this counter. */
	uint64_t *progress;

	/* The entries that all their bookies report missing or damaged, except those that the
	 * metadata records as lost. */
	struct bk_runs gaps;
	/* The ledger has changed its bookies meanwhile, so the new ones may fill the gaps. */
	bool has_moved;
};

/* Find the present end of the open ledger `m`, without fencing it. */
enum bk_status ledger_fetch_end(struct bk_client *c, int64_t id,
    const struct bk_ledger_meta *m, struct ledger_end *end);
/* Copy the entries to `out`. This works even if the ledger has been deleted since `m` was
 * read, until the bookies collect it; the result is then BK_ENOLEDGER. `m` is changed to
 * describe the file: a closed ledger in which the gaps are lost. Return BK_EBADMETA if
 * that is impossible. */
enum bk_status ledger_fetch_entries(struct ledger_fetch *job,
    struct bk_ledger_meta *m, struct batch_output *out);

#endif
