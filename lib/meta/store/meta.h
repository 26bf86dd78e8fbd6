/*
 * meta.h - the interface to the metadata store.
 *
 * The store offers a subset of ZooKeeper: a tree of versioned nodes,
 * compare-and-set, atomic multi-operations ("multi"), sequential nodes,
 * ephemeral nodes tied to a session, watches and sync. The backends are
 * ZooKeeper (meta_zk.c), the embedded store (meta_lmdb.c), a connection to a gate
 * (meta_gate.c) and, in tests, a simulator.
 *
 * node.h has a blocking form of each call, which most code uses.
 *
 * Every call is asynchronous and copies its arguments. Its callback runs
 * exactly once, from the event loop, in the order of the calls. The callback
 * runs before the call returns only if there is no memory to queue the request.
 * bk_meta_close() completes pending calls with BK_ECANCELED before it returns,
 * and no callback runs after that.
 *
 * BK_ESTORE means that the outcome of the request is unknown: the caller must
 * read the node to find out. The store itself retries only reads.
 *
 * Paths are absolute, in UTF-8 and at most BK_PATH_MAX bytes long. They contain
 * no control characters and no empty, "." or ".." component. The data of a
 * node, and a whole multi including its paths, may have at most BK_NODE_MAX
 * bytes. A call that breaks these rules gets BK_EINVAL or BK_ETOOBIG through
 * its callback, possibly before earlier calls complete.
 */
#ifndef BK_META_H
#define BK_META_H

#include "base/buf.h"
#include "base/status.h"
#include "loop/core/loop.h"

#include <stddef.h>
#include <stdint.h>

#define BK_PATH_MAX 500
#define BK_NODE_MAX 1000000
#define BK_ANY_VERSION (-1)
/* The default time to wait for the first connection. */
#define BK_META_TIMEOUT (10 * BK_SECOND)
/* Extra time to wait while ZooKeeper elects a leader. If most ZooKeeper servers
 * are running, this time is added to the default timeouts for connecting and
 * for calls. With their default settings, the servers take 10 s to notice that
 * the leader hangs, and only then start an election. */
#define BK_META_ELECTION_GRACE (20 * BK_SECOND)
/* Appended to the ledgers root path, this gives the path of an ephemeral node
 * that exists while "bk-ledger load" is restoring a dump. Clients that
 * reconnect with a new session wait until the node is gone. */
#define BK_META_LOADING "-bk/loading"

struct bk_meta;
struct bk_trust;
struct bk_zk_link;

enum bk_node_kind {
	BK_NODE_PERSISTENT,
	BK_NODE_EPHEMERAL,
	/* A persistent node whose name gets a ten-digit sequence number
	 * appended. */
	BK_NODE_SEQUENTIAL,
	BK_NODE_EPHEMERAL_SEQUENTIAL,
};

struct bk_node_stat {
	int32_t version;     /* number of changes to the data */
	int32_t cversion;    /* number of changes to the list of children */
	int64_t created_ms;  /* creation time by the store's wall clock */
	int64_t modified_ms; /* time of the last data change; 0 if unknown */
	/* The numbers of the transactions that created the node and last changed its
	 * data. Unlike the times, they always increase, until the store is restored. */
	uint64_t created_zxid, modified_zxid;
	/* The session that owns the node if it is ephemeral, otherwise 0. */
	uint64_t owner;
	uint32_t nchildren;
};

/* The result of a call. It is valid only until the callback returns. Fields
 * that do not apply to the call are zero. */
struct bk_meta_reply {
	const char *path;     /* create(): the new node's path */
	struct bk_bytes data; /* get(): the node's data; get_acl(): its ACL */
	/* The node's version, times and owner. The calls get(), exists(),
	 * set(), children() and get_acl() return them. */
	struct bk_node_stat stat;
	/* children(): the names, sorted by strcmp(). */
	const char *const *children;
	size_t nchildren;
	size_t failed; /* multi(): index of the operation that failed */
};

typedef void bk_meta_cb(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply);

/* The callback for a request whose result is not needed. It does nothing. */
bk_meta_cb bk_meta_ignore;

enum bk_watch_event {
	BK_WATCH_CREATED,
	BK_WATCH_CHANGED,
	BK_WATCH_DELETED,
	BK_WATCH_CHILDREN,
	/* The session, or the connection to a gate, ended. Set the watch again. */
	BK_WATCH_SESSION,
};

/* A watch callback. A watch fires at most once and must then be set again.
 * It may fire before the call that sets it has completed. */
typedef void bk_watch_cb(void *arg, enum bk_watch_event event,
    const char *path);

/* A watch to set together with a read. If fn is NULL, no watch is set. */
struct bk_watch {
	bk_watch_cb *fn;
	void *arg;
};
#define BK_NO_WATCH ((struct bk_watch){NULL, NULL})

enum bk_meta_state {
	BK_META_CONNECTING, /* not connected, but still trying */
	BK_META_CONNECTED,
	/* The store has reconnected with a new session. The ephemeral nodes and
	 * watches of the old session are gone. */
	BK_META_NEW_SESSION,
	BK_META_FAILED, /* permanent failure; no more connection attempts */
};

/* Called when the connection state changes. status classifies a failure, and
 * reason describes it for a diagnostic. BK_ETIMEOUT means that a silent connection is
 * being replaced, and that the session may continue. */
typedef void bk_meta_state_cb(void *arg, enum bk_meta_state state,
    enum bk_status status, const char *reason);

struct bk_meta_op {
	enum { BK_OP_CREATE, BK_OP_SET, BK_OP_DELETE, BK_OP_CHECK } kind;
	const char *path;
	struct bk_bytes data; /* the node's new data, for CREATE and SET */
	/* The version that the node must have, for SET, DELETE and CHECK. */
	int32_t version;
	/* The kind of node to CREATE. It must not be sequential. */
	enum bk_node_kind node;
};

struct bk_meta_ops {
	void (*close)(struct bk_meta *m);
	/* A backend reports errors as BK_ENONODE, BK_EEXIST, BK_EVERSION,
	 * BK_ENOTEMPTY, BK_EACCESS, BK_ESTORE or BK_ESESSION. */
	void (*create)(struct bk_meta *m, const char *path,
	    struct bk_bytes data, enum bk_node_kind kind, bk_meta_cb *cb,
	    void *arg);
	void (*get)(struct bk_meta *m, const char *path, struct bk_watch w,
	    bk_meta_cb *cb, void *arg);
	/* Report BK_OK if the node exists and BK_ENONODE if not. The watch is
	 * set in both cases. */
	void (*exists)(struct bk_meta *m, const char *path, struct bk_watch w,
	    bk_meta_cb *cb, void *arg);
	void (*set)(struct bk_meta *m, const char *path, struct bk_bytes data,
	    int32_t version, bk_meta_cb *cb, void *arg);
	void (*remove)(struct bk_meta *m, const char *path, int32_t version,
	    bk_meta_cb *cb, void *arg);
	void (*children)(struct bk_meta *m, const char *path, struct bk_watch w,
	    bk_meta_cb *cb, void *arg);
	void (*multi)(struct bk_meta *m, const struct bk_meta_op *ops,
	    size_t nops, bk_meta_cb *cb, void *arg);
	/* Wait until this client sees the latest writes of other clients. A
	 * read issued after `cb` runs sees every write that completed before
	 * sync() was called. */
	void (*sync)(struct bk_meta *m, const char *path, bk_meta_cb *cb,
	    void *arg);
	/* Drop every watch set with this fn and arg. */
	void (*unwatch)(struct bk_meta *m, bk_watch_cb *fn, void *arg);
	/* Return the session id, or 0 if no session has started yet. */
	uint64_t (*session)(struct bk_meta *m);
	/* Call cb with BK_OK after delay ns, independently of other pending
	 * calls. Closing the store cancels the delay. */
	void (*pause)(struct bk_meta *m, int64_t delay, bk_meta_cb *cb,
	    void *arg);
	/* Return the current monotonic time in ns. pause() uses the same
	 * clock. */
	int64_t (*now)(struct bk_meta *m);
	/* Check all nodes against the stored node count and checksum, and
	 * report BK_OK or BK_EBADMETA. This pointer is NULL for a backend such
	 * as ZooKeeper, which checks its integrity by itself. */
	void (*verify)(struct bk_meta *m, bk_meta_cb *cb, void *arg);
	/* Read or replace the access control list of a node (see acl.h). These
	 * pointers are NULL except for ZooKeeper. */
	void (*get_acl)(struct bk_meta *m, const char *path, bk_meta_cb *cb,
	    void *arg);
	void (*set_acl)(struct bk_meta *m, const char *path,
	    struct bk_bytes acl, bk_meta_cb *cb, void *arg);
};

/* The common part of all backends. It is the first member of a backend's
 * struct. */
struct bk_meta {
	const struct bk_meta_ops *ops;
	const char *kind; /* "zookeeper", "embedded", "gate", "simulated" */
	const char *dir;  /* The directory of an embedded store, or NULL. */
	/* A gate has said that it serves an embedded store, and how many bookies the
	 * cluster has, whether or not they run. */
	bool serves_embedded;
	uint32_t nbookies;
	/* A gate has said that this program's key may only append. */
	bool append_only;
	/* The settings of these names on the gate's server, or "". */
	char keep_time[64], keep_size[64];
	/* Likewise, or 0. */
	uint32_t ensemble, write_quorum, ack_quorum;
	/* Called when the connection state changes. May be NULL. */
	bk_meta_state_cb *on_state;
	void *state_arg;
	/* The clock and timers for fibers that use the store. */
	struct bk_env *env;
};

/* The location of a cluster's metadata, parsed from a URI such as the value of
 * the environment variable BK_CLUSTER. */
struct bk_cluster_uri {
	enum { BK_CLUSTER_ZK, BK_CLUSTER_LOCAL, BK_CLUSTER_GATE } kind;
	char *hosts; /* ZooKeeper servers or gates, as in "h1:2181,h2:2181" */
	/* The ledgers root path. It is "/ledgers" for a "local:" or "bk:" URI. */
	char *root;
	char *dir; /* the store's directory, for a "local:" URI */
	/* The layout of the ledger nodes that a "zk+LAYOUT:" URI requires, such
	 * as "hierarchical". NULL accepts any layout. */
	char *layout;
};

/* Parse "zk://h1,h2:2181/ledgers", "zk+hierarchical://h1;h2/ledgers",
 * "metadata-store:zk:h1,h2", "bk://h1,h2:3180" or "local:DIR". Return 0, or -1 with a
 * static error message in *why. Free the result with bk_cluster_uri_fini(). */
int bk_cluster_uri_parse(const char *text, struct bk_cluster_uri *uri,
    const char **why);
void bk_cluster_uri_fini(struct bk_cluster_uri *uri);

struct bk_meta_config {
	/* The session timeout at ZooKeeper or a gate, in ns. The default is 10 s. */
	int64_t session_timeout;
	int64_t connect_timeout; /* ns to wait for the first connection */
	/* Path of a file with ZooKeeper credentials as "user:password", or
	 * NULL. */
	const char *auth_file;
	/* A NULL-terminated list of files with further credentials, or NULL. */
	char *const *more_auth_files;
	/* Gates only: this program's key and the trusted peers. It must outlive the
	 * store. */
	struct bk_trust *trust;
	/* ZooKeeper only: a gate's connection for a client (see zk_link.h), or NULL. */
	struct bk_zk_link *link;
	/* ZooKeeper only: use a new session even if the cluster was replaced or is being
	 * restored. A gate sets this, and leaves that check to its clients. */
	bool accepts_any_cluster;
	/* Embedded store only: if true, commit writes on a worker thread
	 * instead of the event loop's thread. The daemons set this. */
	bool own_thread;
	/* Embedded store only: if true, reject writes and start no session. */
	bool read_only;
	/* Embedded store only: if true, create the store if it is missing. */
	bool create;
	/* Embedded store: the host name and pid that identify this process in
	 * diagnostics. */
	const char *label;
};

/*
 * Open the store that uri names, without waiting for a connection. State
 * changes and results are reported from the loop, and on_state may be called
 * before the first result. On an immediate failure (such as a bad directory, a
 * network file system or lack of memory), return NULL with *status set and a
 * static or thread-local message in *why.
 */
struct bk_meta *bk_meta_open(struct bk_loop *loop,
    const struct bk_cluster_uri *uri, const struct bk_meta_config *config,
    bk_meta_state_cb *on_state, void *arg, enum bk_status *status,
    const char **why);
/* End the session, which deletes its ephemeral nodes, and free m. Accepts
 * NULL. */
void bk_meta_close(struct bk_meta *m);

/* Each function below validates the path and size of a request. It then calls
 * the backend's matching function in struct bk_meta_ops. */
void bk_meta_create(struct bk_meta *m, const char *path, struct bk_bytes data,
    enum bk_node_kind kind, bk_meta_cb *cb, void *arg);
void bk_meta_get(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg);
void bk_meta_exists(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg);
void bk_meta_set(struct bk_meta *m, const char *path, struct bk_bytes data,
    int32_t version, bk_meta_cb *cb, void *arg);
void bk_meta_remove(struct bk_meta *m, const char *path, int32_t version,
    bk_meta_cb *cb, void *arg);
void bk_meta_children(struct bk_meta *m, const char *path, struct bk_watch w,
    bk_meta_cb *cb, void *arg);
void bk_meta_multi(struct bk_meta *m, const struct bk_meta_op *ops, size_t nops,
    bk_meta_cb *cb, void *arg);
void bk_meta_sync(struct bk_meta *m, const char *path, bk_meta_cb *cb,
    void *arg);
void bk_meta_unwatch(struct bk_meta *m, bk_watch_cb *fn, void *arg);
uint64_t bk_meta_session(struct bk_meta *m);
void bk_meta_pause(struct bk_meta *m, int64_t delay, bk_meta_cb *cb, void *arg);
int64_t bk_meta_now(struct bk_meta *m);
void bk_meta_verify(struct bk_meta *m, bk_meta_cb *cb, void *arg);
void bk_meta_get_acl(struct bk_meta *m, const char *path, bk_meta_cb *cb,
    void *arg);
void bk_meta_set_acl(struct bk_meta *m, const char *path, struct bk_bytes acl,
    bk_meta_cb *cb, void *arg);

/* Return whether a path is valid: absolute, in UTF-8, at most BK_PATH_MAX bytes
 * long, with no control, private-use or special (U+FFF0 to U+FFFF) characters,
 * and no empty, "." or ".." component. ZooKeeper and the embedded store both
 * accept exactly the paths that pass this check. */
bool bk_meta_path_valid(const char *path);
/* Return whether a path is valid and has no character above U+FFFF. Such a path
 * needs no escaping in ZooKeeper, so Apache's programs can use it too. */
bool bk_meta_path_portable(const char *path);

#endif
