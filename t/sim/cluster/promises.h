/*
 * promises.h - what a bookie has answered for: entries it said it stored, and
 * ledgers it said it fenced. No crash takes any of it back.
 */
#ifndef T_PROMISES_H
#define T_PROMISES_H

#include "wire/bookie_msg.h"

#include <bsd/sys/queue.h>

struct promise {
	int64_t ledger_id;
	bool fenced;
	uint8_t *entries; /* one byte an id */
	size_t capacity;
	struct promise *next;
};

/* A fencing read whose answer is a promise. */
struct fencing {
	LIST_ENTRY(fencing) link;
	uint64_t process;
	uint64_t txn_id;
	int64_t ledger_id, entry_id;
};

/* Empty when all is 0. */
struct promises {
	struct promise *first;
	LIST_HEAD(, fencing) fencing;
};

void promises_free(struct promises *p);
/* A process's request goes to the bookie, and an answer comes from it. */
void promises_asked(struct promises *p, uint64_t process,
    const struct bk_request *req);
void promises_answered(struct promises *p, uint64_t process,
    const struct bk_response *resp);
/* What was asked will not be answered: the bookie died. */
void promises_unasked(struct promises *p);
/* Whether it said that it stored the entry. */
bool promises_has(const struct promises *p, int64_t ledger_id,
    int64_t entry_id);

#endif
