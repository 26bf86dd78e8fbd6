/*
 * meta_stores.h - constructors of the metadata store backends. Only
 * bk_meta_open() calls them. Each backend follows the contract in meta.h.
 */
#ifndef BK_META_STORES_H
#define BK_META_STORES_H

#include "meta/store/meta.h"

/* Open one particular backend. The contract is that of bk_meta_open(), except
 * that no state callback is set. */
struct bk_meta *bk_meta_zk_open(struct bk_loop *loop,
    const struct bk_cluster_uri *uri, const struct bk_meta_config *config,
    enum bk_status *status, const char **why);
struct bk_meta *bk_meta_lmdb_open(struct bk_loop *loop,
    const struct bk_cluster_uri *uri, const struct bk_meta_config *config,
    enum bk_status *status, const char **why);
struct bk_meta *bk_meta_gate_open(struct bk_loop *loop,
    const struct bk_cluster_uri *uri, const struct bk_meta_config *config,
    enum bk_status *status, const char **why);

#endif
