/*
 * offline_meta.h - blocking access to the metadata store for offline commands.
 * Each function runs a private event loop until its operation completes.
 */
#ifndef BOOKIE_OFFLINE_META_H
#define BOOKIE_OFFLINE_META_H

#include "bk-bookied/conf/paths.h"
#include "meta/bookie/registry.h"

struct bk_loop;
struct options;
struct membership;

struct offline_meta {
	struct bk_loop *loop;
	struct membership *membership;
};

/* These functions return 0, or an exit status after logging the error. Call
 * offline_meta_close() even if opening failed. */
int offline_meta_open(struct offline_meta *m, const struct paths *p,
    const struct options *o);
void offline_meta_close(struct offline_meta *m);

/*
 * Read a bookie's cookie, which the caller frees. If the bookie has no cookie,
 * return EX_NOINPUT and log nothing.
 */
int offline_meta_cookie(struct offline_meta *m, const char *bookie_id,
    struct bk_cookie *c);
int offline_meta_set_cookie(struct offline_meta *m, const char *bookie_id,
    struct bk_bytes text);
int offline_meta_remove_cookie(struct offline_meta *m, const char *bookie_id);
/* Store in *n the number of ledgers that need the bookie. If there are any,
 * store the id of one of them in *one. */
int offline_meta_count(struct offline_meta *m, const char *bookie_id, size_t *n,
    int64_t *one);

#endif
