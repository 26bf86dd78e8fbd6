/*
 * fragment_copy.h - copies the missing replicas of one closed fragment.
 *
 * Each entry is read from a replica, verified, and written unchanged, including
 * its LAC field, to every target that needs it. The adds carry the recovery
 * flag, so fencing does not reject them. An entry counts as copied once all its
 * targets have stored it durably. Entries are copied concurrently and in no
 * fixed order. The ledger metadata is not changed.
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
	/*
	 * Per ensemble position: the bookie that receives its missing entries,
	 * or NULL.
	 */
	const char *const *targets;
	bool lose;
	int64_t rate;
};

struct bk_copy_result {
	int64_t copied, bytes;
	int64_t entry;       /* An entry that could not be read, or -1. */
	const char *target;  /* A bookie that failed a write, or NULL. */
	struct bk_runs lost; /* With lose: entries without any replica. */
};

/*
 * Called when the copy ends. BK_OK means that every entry was copied, except
 * those in result->lost. The result is valid only during the call.
 */
typedef void bk_copy_cb(void *arg, enum bk_status status,
    const struct bk_copy_result *result);

/*
 * Start copying. Everything that config points to must outlive the copy. Return
 * NULL if out of memory.
 */
struct bk_copy;
struct bk_copy *bk_copy_new(const struct bk_copy_config *config, bk_copy_cb *cb,
    void *arg);
/*
 * Return the totals so far, and set *next to the first entry not yet started.
 */
const struct bk_copy_result *bk_copy_so_far(const struct bk_copy *p,
    int64_t *next);
/*
 * Cancel any pending requests and free p, which may be NULL. This is also
 * needed after the callback, but must not be called from within it.
 */
void bk_copy_free(struct bk_copy *p);

#endif
