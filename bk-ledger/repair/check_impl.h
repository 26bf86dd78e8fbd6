/* check_impl.h - the inside of a check, for the files check*.c. */
#ifndef BK_CHECK_IMPL_H
#define BK_CHECK_IMPL_H

#include "bk-ledger/repair/check.h"
#include "client/core/guard.h"
#include "client/core/lac.h"
#include "client/core/limit.h"
#include "client/core/unlock.h"

/* One bookie that any segment names. */
struct bk_check_bookie {
	const char *id; /* the record's */
	struct bk_check *check;
	struct bk_peer *peer;
	bool lost;        /* or to be emptied */
	bool silent;      /* gave no answer */
	bool listed;      /* the list below is true */
	bool unsure;      /* it says that it may have lost something */
	uint64_t answers; /* but that it is too busy */
	struct bk_runs have;
	uint64_t ticket; /* of the question for the list */
};

/* One question for an entry. */
struct bk_check_probe {
	struct bk_check *check;
	bool busy;
	uint64_t ticket;
	size_t segment;
	int position;
	int64_t entry;
	int tries; /* while it gave no other answer */
	uint64_t answers;
	struct bk_timer *again;
};

#define BK_CHECK_WINDOW 64

struct bk_check {
	struct bk_client *c;
	struct bk_guard *guard;
	int64_t ledger_id;
	struct bk_check_options options;
	bk_check_cb *cb;
	void *arg;
	struct bk_timer *step;
	struct bk_unlocked ledger;
	struct bk_lac_query *lac_query;

	struct bk_checked *result; /* a fragment a segment, until the end */
	struct bk_check_bookie *bookies;
	size_t nbookies;
	size_t *who;    /* of segment s, position p: bookie at s * E + p */
	size_t listing; /* lists under way */
	bool reading;

	/* The reading: what is to be asked next, and what is asked. */
	size_t segment;
	int64_t entry; /* the next one, at the earliest */
	int member;    /* deep: replica of the entry; else position */
	struct bk_check_probe probes[BK_CHECK_WINDOW];
	struct bk_limit limit; /* of those asked at a time */
	size_t asked;
	enum bk_status failure;
};

/* check.c */
void bk_check_finish(struct bk_check *k, enum bk_status status);
struct bk_check_bookie *bk_check_bookie_at(const struct bk_check *k,
    size_t segment, int position);
/* The entry is missing there, for a reason. */
void bk_check_miss(struct bk_check *k, size_t segment, int position,
    int64_t entry, enum bk_lack lack);

/* check_list.c: what each bookie says it has. */
void bk_check_list(struct bk_check *k);
void bk_check_list_stop(struct bk_check *k);

/* check_read.c: entries read from each member; to be called as often as there
 * may be more to ask. */
void bk_check_read(struct bk_check *k);
void bk_check_read_stop(struct bk_check *k);

#endif
