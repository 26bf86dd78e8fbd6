/*
 * ledger_size.h - finds the size of a ledger. The metadata has the size of a closed
 * ledger, but only the bookies know that of an open one.
 */
#ifndef LEDGER_LEDGER_SIZE_H
#define LEDGER_LEDGER_SIZE_H

#include "connect/runtime.h"

struct ledger_size {
	int64_t id;
	bool is_open;
	/* The number of entries and their payload bytes. For an open ledger, both are 0
	 * until it is measured. */
	int64_t entries, length;
	/* The stated size is impossible; see possible_size.h. `length` is then 0. */
	bool is_false;
};

/* Return what the metadata says about the size of a ledger. */
struct ledger_size ledger_size_of(int64_t id, const struct bk_ledger_meta *m);
/* Read the size of a ledger's confirmed entries from its bookies, without fencing it.
 * Errors are not reported. */
enum bk_status ledger_size_measure(struct bk_runtime *s,
    struct ledger_size *size);
/* Like ledger_size_measure(), but include the unconfirmed entries of an open ledger.
 * With `may_grow`, leave out those that a writer adds meanwhile. Warn if the end is
 * uncertain. */
enum bk_status ledger_size_measure_all(struct bk_runtime *s, bool may_grow,
    struct ledger_size *size);

/* Report that the ledger `id` of the log `name`, which may be NULL, has a false size. Return
 * an exit status. */
int ledger_size_report_false(const char *name, int64_t id);

/* What the metadata says about the end of a ledger, for display. */
struct ledger_ending {
	const char *state;
	bool is_finished; /* The ledger is closed or parked. */
	int64_t last_entry, length;
};

struct ledger_ending ledger_ending_of(const struct bk_ledger_meta *m);

#endif
