/*
 * modestore.h - the metadata store for a mode that needs it: a bookie's cookie,
 * and whether a ledger names it. Each runs a loop of its own until it is done.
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

/* All return 0, or the exit status after saying why. Close after a failure,
 * too. */
int modestore_open(struct modestore *m, const struct place *p,
    const struct options *o);
void modestore_close(struct modestore *m);

/* The cookie of a bookie, to be freed; 66 when there is none, without a
 * word. */
int modestore_cookie(struct modestore *m, const char *bookie_id,
    struct bk_cookie *c);
int modestore_set_cookie(struct modestore *m, const char *bookie_id,
    struct bk_bytes text);
int modestore_remove_cookie(struct modestore *m, const char *bookie_id);
/* Count the ledgers that name the bookie, and tell one of them. */
int modestore_count(struct modestore *m, const char *bookie_id, size_t *n,
    int64_t *one);

#endif
