/*
 * no_store.c - the real metadata stores, which a simulation does not have: they
 * live on real sockets and files. t/sim/meta_mem.h stands for them.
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
	*why = "not in a simulation";
	return (NULL);
}

struct bk_meta *
bk_meta_lmdb_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, enum bk_status *status,
    const char **why)
{
	return (bk_meta_zk_open(loop, uri, config, status, why));
}
