/* rules_impl.h - the declarations that the gate's rules share. */
#ifndef GATE_RULES_IMPL_H
#define GATE_RULES_IMPL_H

#include "bk-bookied/bk-gate/rules/rules.h"
#include "meta/chain/chain.h"
#include "meta/ledger/tree.h"

struct rules_peer {
	const struct bk_tree *tree;
	struct bk_client *client;
	struct bk_server_conn *conn;
	struct growth *growth;
	struct known_log *logs; /* The names of chains, by id. */
	size_t log_bytes;       /* Their size. */
	size_t nvisible; /* The number of names that the last search found. */
	size_t nchecks; /* The checks in progress, which rely on those names. */
	/* The ids that this connection has generated and not yet used. */
	int64_t *drawn;
	size_t ndrawn;
	/* If this connection has exhausted a range of ids, the next range. Otherwise 0. */
	int64_t next_range;
};

enum target_kind {
	TARGET_UNLISTED,
	TARGET_PUBLIC,    /* A description of the cluster or its servers. */
	TARGET_DIRECTORY, /* A parent of nodes that writers create. */
	TARGET_ID_RANGE, /* The generator of the ids whose high bits are `id`. */
	TARGET_ID_PREFIX, /* The path that generates an id in the range `id`. */
	TARGET_ID,        /* The node of a generated id. */
	TARGET_CHAINS,
	TARGET_NAMES,
	TARGET_NAME,
	/* For these six kinds, `id` is that of the chain. */
	TARGET_CHAIN,
	TARGET_PAGE,
	TARGET_LOCK,
	TARGET_INDEXES,
	TARGET_INDEX,
	TARGET_WAITER,
	/* For these two kinds, `id` is that of the ledger. */
	TARGET_LEDGER,
	TARGET_MARK,
	/* For these two kinds, `name` begins with the id of the record. */
	TARGET_SHIPPER,
	TARGET_RUNNING,
};

/* The object that a path names. `name` points into the path. */
struct target {
	enum target_kind kind;
	int64_t id;
	const char *name;
};

/* The check of one call. */
struct check {
	struct rules_peer *peer;
	const struct bk_tree *tree;
	struct bk_client *client;
	struct bk_meta_call *call;
	struct rules_verdict *verdict;
	char *why;
	/* The call's writes. A single write is presented like a multi. */
	struct bk_meta_op *ops;
	size_t nops;
	/* The operation that was allowed as a part of an earlier one, or NULL. */
	const struct bk_meta_op *companion;
};

/* The result for housekeeping that honest clients attempt and can do without. */
#define DECLINED BK_ENOTEMPTY

/* target.c */
struct target rules_target(const struct bk_tree *tree, const char *path);
/* Return whether the `id` of this kind is that of a chain. */
bool rules_is_chain_part(enum target_kind kind);
/* Present a call other than a multi as an operation. A read becomes BK_OP_CHECK. */
struct bk_meta_op rules_operation_of(const struct bk_meta_call *call);

/* access.c: the rights of a peer, and the cached names of its chains. */

/* Each of these explains a refusal, and returns BK_EACCESS. The first names the right that
 * lifts all rules for the call. */
enum bk_status rules_refuse(struct check *k, const char *what);
enum bk_status rules_refuse_without(struct check *k, const char *what,
    const char *rights);
bool rules_may(struct rules_peer *peer, enum bk_right right, const char *log);
/* Return whether the peer has `right` for at least one log. */
bool rules_may_any(struct rules_peer *peer, enum bk_right right);
/* Writers and managers read the metadata of their logs, so `add` and `admin=NAME` imply
 * that part of `read`. */
bool rules_may_see(struct rules_peer *peer, const char *log);
/* Return whether the peer has `right` for the log of a known chain. */
bool rules_may_for_chain(struct rules_peer *peer, enum bk_right right,
    int64_t chain_id);
/* Return BK_OK if the peer may `what`, because it manages the log of a known chain. */
enum bk_status rules_need_manager(struct check *k, int64_t chain_id,
    const char *what);
/* Each function below returns BK_OK if the peer has `right` for a log. BK_MAY_MANAGE stands
 * for the changes that `add` permits too. */
enum bk_status rules_need_log(struct check *k, enum bk_right right,
    const char *log);
/* This returns BK_ENONODE if the log of the chain is deleted and was never seen. */
enum bk_status rules_need_chain(struct check *k, enum bk_right right,
    int64_t chain_id);
/* This also reads the ledger into *m, which the caller frees in every case. */
enum bk_status rules_need_ledger(struct check *k, enum bk_right right,
    int64_t ledger_id, struct bk_ledger_meta *m, struct bk_node_stat *stat);
/* Read a node. The call, if it is a write, then fails if the node changes. */
enum bk_status rules_fetch(struct check *k, const char *path,
    struct bk_node *node);
enum bk_status rules_fetch_chain(struct check *k, int64_t chain_id,
    struct bk_chain_snapshot *at);
/* Return BK_EVERSION if `op` expects another version, and otherwise require this one. */
enum bk_status rules_pin(struct bk_meta_op *op, int32_t version);

void rules_learn_log(struct rules_peer *peer, int64_t chain_id,
    const char *name);
/* Return the name of a chain that the peer has learned, or NULL. */
const char *rules_known_log(struct rules_peer *peer, int64_t chain_id);
void rules_forget_logs(struct rules_peer *peer);
/* Forget all names if there are so many that some probably belong to deleted logs. */
void rules_trim_logs(struct rules_peer *peer);

/* ids.c */
enum bk_status rules_write_ids(struct check *k, struct bk_meta_op *op,
    struct target t);
void rules_note_drawn(struct rules_peer *peer, int64_t range, const char *path);
void rules_note_used(struct rules_peer *peer, int64_t id);
bool rules_was_drawn(const struct rules_peer *peer, int64_t id);

/* chains.c */
enum bk_status rules_write_chain(struct check *k, struct bk_meta_op *op,
    int64_t chain_id);
/* Judge a write to a page, a lock, an index or the record of a waiter. */
enum bk_status rules_write_chain_part(struct check *k, struct bk_meta_op *op,
    struct target t);
/* Call fn for the ledgers that the chain lists, until it fails. */
enum bk_status rules_each_listed(struct check *k, const struct bk_chain *chain,
    bk_ledger_id_fn *fn, void *arg);

/* ledgers.c */
enum bk_status rules_write_ledger(struct check *k, struct bk_meta_op *op,
    int64_t id);

/* A write to the metadata of a ledger. */
struct ledger_write {
	int64_t id;
	/* `stored` is empty for a new ledger. */
	struct bk_ledger_meta stored, asked;
	/* What the gate will store. It gets only the permitted parts of `asked`. */
	struct bk_ledger_meta next;
};

/* properties.c: the custom metadata of ledgers. */

/* Copy the keys that the writer may choose from w->asked to w->next. */
enum bk_status rules_take_properties(struct check *k, struct ledger_write *w);
/* Set the keys of w->next that summarize the earlier ledgers of the log `at`. */
enum bk_status rules_describe_earlier(struct check *k, struct ledger_write *w,
    const struct bk_chain_snapshot *at);
/* Return the ledger that ended the log when `m` was created, or -1. */
int64_t rules_predecessor(const struct bk_ledger_meta *m);

/* evidence.c: queries to the bookies. */

struct ledger_end {
	/* Readers may have seen the entries up to this one. */
	int64_t confirmed;
	int64_t possible; /* No later entry exists. */
};
/* With `fence`, the bookies accept no more adds from the ledger's writer. Returns
 * BK_ENOTENOUGH if too few of them respond. */
enum bk_status rules_find_end(struct check *k, const struct ledger_write *w,
    bool fence, struct ledger_end *end);
struct bk_ledger_times;
/* Correct the summary *t, and the outliers in w->next, so that they hide neither
 * one of the entries up to `last_entry` nor an earlier ledger. Returns BK_ESTORE,
 * which clients retry, if the entries cannot be read. */
enum bk_status rules_correct_times(struct check *k, struct ledger_write *w,
    int64_t last_entry, struct bk_ledger_times *t);

/* shippers.c */
enum bk_status rules_access_shipper(struct check *k, struct bk_meta_op *op,
    struct target t);

#endif
