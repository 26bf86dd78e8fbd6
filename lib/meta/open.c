/* open.c - open the metadata store backend that a cluster URI selects. */
#include "meta/store/meta.h"
#include "meta/store/meta_stores.h"
#include "with_zookeeper.h"

struct bk_meta *
bk_meta_open(struct bk_loop *loop, const struct bk_cluster_uri *uri,
    const struct bk_meta_config *config, bk_meta_state_cb *on_state, void *arg,
    enum bk_status *status, const char **why)
{
	struct bk_meta *m;

	if (uri->kind == BK_CLUSTER_GATE)
		m = bk_meta_gate_open(loop, uri, config, status, why);
#if BK_WITH_ZOOKEEPER
	/* In other builds, bk_cluster_uri_parse() refuses this kind. */
	else if (uri->kind == BK_CLUSTER_ZK)
		m = bk_meta_zk_open(loop, uri, config, status, why);
#endif
	else
		m = bk_meta_lmdb_open(loop, uri, config, status, why);
	if (m == NULL)
		return (NULL);
	m->on_state = on_state;
	m->state_arg = arg;
	return (m);
}
