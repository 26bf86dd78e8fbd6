/*
 * exposure.h - finds the ledgers that the loss of one machine would destroy.
 *
 * A ledger is exposed if one machine has all copies of some of its entries. No copy is
 * missing, so that is not a fault. Word indexes do not count, because they can be rebuilt.
 */
#ifndef LEDGER_EXPOSURE_H
#define LEDGER_EXPOSURE_H

#include "bk-ledger/repair/check/replica_check.h"

/* Each kind has its own remedy. */
enum exposure {
	EXPOSURE_MOVABLE,
	EXPOSURE_OPEN,     /* Its writer cannot be asked to close it. */
	EXPOSURE_NO_SPARE, /* No move to a writable bookie would help. */
	EXPOSURE_ONE_COPY,
	EXPOSURE_STRIPED, /* It has one copy, and cannot get more. */
	EXPOSURE_NONE
};

enum exposure exposure_of_fragment(struct bk_client *c,
    const struct bk_ledger_meta *m, size_t index);
/* Return the first kind that applies to any fragment. */
enum exposure exposure_of_ledger(struct bk_client *c,
    const struct check_result *r);

#define EXPOSURE_ADVICE_SIZE 512
/* Format the remedy for ledgers of this kind, and return `text`. `operand` is NULL if the
 * command is for all ledgers. */
const char *exposure_advice(enum exposure kind, const char *operand,
    char text[EXPOSURE_ADVICE_SIZE]);

#endif
