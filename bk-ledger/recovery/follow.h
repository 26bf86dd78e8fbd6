/* follow.h - repair as a service. */
#ifndef LEDGER_FOLLOW_H
#define LEDGER_FOLLOW_H

#include "tool/connect/session.h"

#include "bk-ledger/repair/replicate.h"

struct follow_options {
	struct bk_replicate_options replicate;
	int jobs;
	int64_t check_interval; /* ns; 0: never */
	int ready_fd;           /* -1: none */
};

/* Find lost bookies and repair what is marked, until a signal ends it (0), or
 * the store fails for good. */
int follow(struct bk_session *s, const struct follow_options *o);

#endif
