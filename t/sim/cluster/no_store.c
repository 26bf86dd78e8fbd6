/*
 * no_store.c - link-time replacements for the ZooKeeper and LMDB backends,
 * which need real sockets and files. The simulator uses t/sim/meta/meta_mem.h
 * instead, so opening either backend fails.
 */
#include "meta/store/meta_stores.h"

struct bk_meta *
bk_meta_zk_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	(void)loop;
	(void)uri;
	(void)config;
	*status = BK_ECONFIG;
	*why = "this metadata store is not available in a simulation";
	return (NULL);
}

struct bk_meta *
bk_meta_lmdb_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	return (bk_meta_zk_open(loop, uri, config, status, why));
}
