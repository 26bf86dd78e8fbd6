/* admission.h - what the commands that change the list of admitted keys share. */
#ifndef LEDGER_ADMISSION_H
#define LEDGER_ADMISSION_H

#include "meta/admission/admitted.h"

/* Exit with a usage error unless `name` can be the name of a machine. */
void admission_require_name(const char *name);
/* Like bk_admitted_update(), but the revocations in the file beside the peers file are
 * applied before `edit`, and new ones are added to that file afterwards. */
enum bk_status admission_update(const struct bk_tree *t, bk_admitted_edit *edit,
    void *arg, struct bk_admitted *l);
/* Merge the list of a dump or backup into the stored one, and log whom that admits. A
 * revoked key stays revoked. An admitted machine keeps its keys, and the rights that both
 * lists give it. */
enum bk_status admission_restore(const struct bk_tree *t,
    struct bk_bytes saved);
/* Record that the store is an old copy, apply this server's revocations to its list, if any,
 * and log whom that admits. */
enum bk_status admission_review(const struct bk_tree *t);

/* Wait at most `ns` until the daemons enforce this version of the list, and append the
 * names of those that do not to `missing`. A bookie or hub that does not follow the list,
 * for example because it is cut off, counts only with `also_absent`. So does a session of a
 * revoked key. */
enum bk_status admission_await(const struct bk_tree *t,
    const struct bk_admitted *l, bool also_absent, int64_t ns,
    struct bk_buf *missing);

#endif
