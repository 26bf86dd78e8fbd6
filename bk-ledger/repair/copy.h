/*
 * copy.h - the entries of one fragment to those who lack them. Private to
 * lib/client.
 *
 * Each entry is read from a replica that has it, checked, and sent unchanged,
 * LAC field and all, with the recovery flag to every target it is striped to.
 * It counts when all of them have it durably. Many entries are on their way at
 * a time, in no order.
 */
#ifndef BK_COPY_H
#define BK_COPY_H

#include "bk-ledger/repair/check.h"
#include "client/core/unlock.h"

struct bk_copy_config {
	struct bk_client *c;
	int64_t ledger_id;
	const struct bk_unlocked *ledger;
	const struct bk_checked *checked;
	const struct bk_fragment *fragment;
	const char *const *targets; /* E: who gets what the position lacks */
	bool lose;
	int64_t rate;
};

struct bk_copy_result {
	int64_t copied, bytes;
	int64_t entry;       /* that could not be read, or -1 */
	const char *target;  /* that did not take an entry, or NULL */
	struct bk_runs lost; /* no copy is left of these (with lose) */
};

/* BK_OK: every entry is where it is to be, but for the lost ones. The result
 * dies with the call. */
typedef void bk_copy_cb(void *arg, enum bk_status status,
    const struct bk_copy_result *result);

/* All of config is used to the end. NULL when out of memory. */
struct bk_copy;
struct bk_copy *bk_copy_new(const struct bk_copy_config *config, bk_copy_cb *cb,
    void *arg);
/* What was copied so far, and the first entry that was not looked at yet. */
const struct bk_copy_result *bk_copy_so_far(const struct bk_copy *p,
    int64_t *next);
/* Nothing more comes; to be called also after the callback, not from it. NULL
 * is fine. */
void bk_copy_free(struct bk_copy *p);

#endif
