/*
 * follow.h - makes a daemon accept the keys that are admitted in the metadata store.
 *
 * The daemon closes the connections of a key that is revoked or whose rights change,
 * and then confirms the list's version. It writes back any revocation that it knows
 * and that the store has lost, and a gate also any key. After a restore, it also withdraws
 * the rights that its own list does not give, unless they were granted since. While the store
 * is unreachable, the last list applies, except at a gate, which has nothing to serve then.
 */
#ifndef BK_ADMISSION_FOLLOW_H
#define BK_ADMISSION_FOLLOW_H

#include "crypto/trust.h"
#include "meta/store/meta.h"

struct bk_admission;

/*
 * Start to follow the list. `kind` is "gate", "bookie" or "hub", and `id` must tell the
 * daemon from the others of its kind. A copy of the list is kept in `dir`, unless that
 * is NULL.
 *
 * The result is NULL if the list does not apply, or after an error, which is logged.
 * It does not apply without a peers file. Nor does it apply to a bookie or hub that
 * uses ZooKeeper directly, because there any client could admit itself.
 */
struct bk_admission *bk_admission_follow(struct bk_meta *meta, const char *root,
    struct bk_trust *trust, const char *kind, const char *id, const char *dir);
/* Call this before closing the store. `a` may be NULL. */
void bk_admission_stop(struct bk_admission *a);

#endif
