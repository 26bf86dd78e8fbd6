/*
 * mend.h - ledgers repaired one after the other, several at a time, with a
 * line about each that could not be.
 */
#ifndef LEDGER_MEND_H
#define LEDGER_MEND_H

#include "bk-ledger/core/call.h"

#include "bk-ledger/repair/replicate.h"

#include <stddef.h>

struct mend_options {
	struct bk_replicate_options replicate; /* who is filled in */
	int jobs;                              /* ledgers at a time, 1 to 64 */
	const char *target;                    /* of this, for who watches */
	bool *gave_up; /* set if entries are given up; required with lose */
};

/* Repair these ledgers. The exit status; what was wrong has been reported. With
 * -v each stretch that was mended is told on standard error; what was given up
 * is printed: ledger, entries, "lost". */
int mend_ledgers(struct bk_session *s, const int64_t *ids, size_t n,
    const struct mend_options *options);

/* "host pid 123", static. */
const char *mend_who(void);

#endif
