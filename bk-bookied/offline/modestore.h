/*
 * modestore.h - blocking access to the metadata store for offline commands.
 * Each function runs a private event loop until its operation completes.
 */
#ifndef BOOKIE_MODESTORE_H
#define BOOKIE_MODESTORE_H

#include "bk-bookied/conf/place.h"
#include "meta/bookie/registry.h"

struct bk_loop;
struct options;
struct session;

struct modestore {
	struct bk_loop *loop;
	struct session *session;
};

/*
 * These functions return 0, or an exit status after logging the error. Call
 * offline_meta_close() even if opening failed.
 */
int modestore_open(struct modestore *m, const struct place *p,
    const struct options *o);
void modestore_close(struct modestore *m);

/*
 * Read a bookie's cookie, which the caller frees. Return EX_NOINPUT without
 * logging if there is none.
 */
int modestore_cookie(struct modestore *m, const char *bookie_id,
    struct bk_cookie *c);
int modestore_set_cookie(struct modestore *m, const char *bookie_id,
    struct bk_bytes text);
int modestore_remove_cookie(struct modestore *m, const char *bookie_id);
/*
 * Count the ledgers that have the bookie in an ensemble. *one is one of them.
 */
int modestore_count(struct modestore *m, const char *bookie_id, size_t *n,
    int64_t *one);

#endif
