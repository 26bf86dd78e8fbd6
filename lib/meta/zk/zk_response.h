/*
 * zk_response.h - the completion callbacks for ZooKeeper's C client. The data
 * argument of each is a struct bk_meta_call whose store field is set.
 */
#ifndef BK_ZK_RESPONSE_H
#define BK_ZK_RESPONSE_H

#include "meta/zk/meta_zk.h"
#include "meta/zk/zk_path.h"

void bk_zk_void_done(int rc, const void *data);
void bk_zk_stat_done(int rc, const struct Stat *stat, const void *data);
void bk_zk_data_done(int rc, const char *value, int len,
    const struct Stat *stat, const void *data);
void bk_zk_acl_done(int rc, struct ACL_vector *acl, struct Stat *stat,
    const void *data);
void bk_zk_string_done(int rc, const char *value, const void *data);
void bk_zk_strings_done(int rc, const struct String_vector *strings,
    const struct Stat *stat, const void *data);
/* The completion callback for a request that only marks the turn of a link's call. */
void bk_zk_turn_done(int rc, const struct Stat *stat, const void *data);

/* The results of a transaction. */
struct bk_zk_results {
	size_t nguards; /* The operations that precede those of the call. */
	/* The results of a call that is not a multi. */
	struct Stat stat;
	char path[BK_ZK_PATH_SIZE];
	zoo_op_result_t ops[];
};
/* The completion callback for a transaction. `data` is the struct bk_meta_call, whose
 * `owned` field holds the struct bk_zk_results. */
void bk_zk_multi_done(int rc, const void *data);
/* The ZooKeeper client calls this when a watch fires. `ctx` is the struct
 * meta_zk. */
void bk_zk_watcher(zhandle_t *zh, int type, int state, const char *path,
    void *ctx);

/* Translate a ZooKeeper return code into a status. */
enum bk_status bk_zk_status(int rc);
/* Fail the store permanently because the server requires SASL. */
void bk_zk_fail_by_sasl(struct meta_zk *m);

bool bk_zk_is_ephemeral(enum bk_node_kind kind);
bool bk_zk_makes_ephemeral(const struct bk_meta_call *call);

#endif
