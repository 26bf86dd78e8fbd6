/*
 * losses.h - what is said of lost bookies. The first loss of each is told at
 * once. When one is lost again, as happens when all of them accept connections
 * and none answers, that is told at most once a minute with a count, and once
 * more when it is over (cli.md 3.5).
 */
#ifndef ADD_LOSSES_H
#define ADD_LOSSES_H

#include "tool/report/complain.h"

#include <stddef.h>
#include <stdint.h>

enum { LOSSES_KNOWN = 32 }; /* bookies beyond these count as lost before */

/* Zero-initialised by its owner. */
struct losses {
	char *known[LOSSES_KNOWN]; /* lost since it was last over */
	size_t nknown;
	struct bk_complaint again;
	uint64_t nagain; /* losses of known ones since it was last over */
	int64_t began;   /* monotonic ns: the first, */
	int64_t latest;  /* and the last loss since then */
};

/* A bookie was lost; spare, if not NULL, takes its place. */
void losses_note(struct losses *l, int64_t now, const char *target,
    const char *lost, const char *spare, int64_t entry);
/* Entries were stored: whether it is over. */
void losses_stored(struct losses *l, int64_t now, const char *target);
void losses_fini(struct losses *l);

#endif
