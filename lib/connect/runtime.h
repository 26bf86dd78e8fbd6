/*
 * runtime.h - what a program needs to use its cluster. A runtime combines the
 * event loop, the metadata store, the bookie registry, the connections to
 * bookies and the ledger client. It starts local bookies on demand (local.h).
 * Programs open their runtime first and close it last.
 */
#ifndef BK_RUNTIME_H
#define BK_RUNTIME_H

#include "client/ledger/writer/writer.h"
#include "loop/core/loop.h"
#include "meta/bookie/registry.h"

/* Details of a failure to open the metadata store. */
struct bk_store_failure {
	bool lacks_tree; /* The cluster has not been created in ZooKeeper. */
	/* The process that has locked the embedded store, or 0. */
	long lock_owner;
};

struct bk_runtime_config {
	/* The event loop to use, or NULL for one that the runtime owns. */
	struct bk_loop *loop;
	const char *cluster;   /* Cluster URI, or NULL for the local cluster. */
	const char *auth_file; /* File with ZooKeeper credentials, or NULL. */
	char *const *more_auth_files; /* See struct bk_meta_config. */
	bool bookies;                 /* Read and watch the bookie registry. */
	/* The named log that the program opens first, or NULL. With ZooKeeper, its
	 * lookup and the connections to the bookies begin during start-up. */
	const char *first_log;
	/* The three `need_` flags below select which local bookies are started
	 * if no cluster is configured. */
	/* For writers: start each local bookie that is not running. */
	bool need_bookies;
	/* For readers: start all local bookies, but only if none is running. */
	bool need_any;
	/* For repair: start each local bookie that is not running. Unlike
	 * `need_bookies`, this does not create the metadata store. */
	bool need_all;
	/* Create the embedded metadata store if it is missing. If no cluster is
	 * configured, setting `need_bookies` also creates the store. */
	bool create;
	/* Treat a configured embedded store that does not exist like a missing
	 * default store; see bk_runtime_open(). */
	bool may_be_absent;
	int64_t timeout; /* Metadata store timeout (ns); 0 means 10 s. */
	/* The value of --wait in ns, or 0: how long bk_runtime_open() retries
	 * while the metadata store is unavailable. A nonzero value also logs
	 * each reconnection as a warning, which shows without -v. */
	int64_t wait;
	/* ZooKeeper session timeout (ns); 0 means 10 s. */
	int64_t session_timeout;
	/* Write to the embedded metadata store on a separate thread, so that a
	 * daemon's event loop does not block. */
	bool own_thread;
	unsigned wire_version; /* Bookie protocol version; 0 for the default. */
	/* Limits on a writer's unacknowledged entries and bytes; 0 selects the
	 * default. */
	size_t window_entries, window_bytes;
	/* Filled in if the metadata store cannot be opened. May be NULL. */
	struct bk_store_failure *failure;
};

struct bk_runtime {
	struct bk_loop *loop;
	struct bk_meta *meta;
	struct bk_tree tree;
	struct bk_registry *registry; /* NULL unless config.bookies is set. */
	/* The timers and bookie connections that the ledger client uses.
	 * Bookies can be reached only if `registry` is not NULL, because the
	 * registry supplies their addresses. */
	struct bk_env *env;
	struct bk_client client;
	/*
	 * Optional callbacks for long-running programs, which may set them at
	 * any time:
	 *
	 * - bookies_changed: the bookie registry has changed.
	 * - renewed: the metadata store has a new session, and the ephemeral
	 *   nodes of the old one are gone.
	 * - failed: the connection to the metadata store has failed
	 *   permanently.
	 */
	void (*bookies_changed)(void *arg);
	void (*renewed)(void *arg);
	void (*failed)(void *arg, enum bk_status status);
	void *arg;
	bool local; /* The metadata store is embedded. */
	/* True if this program starts local bookies when it needs them. */
	bool demand;
	/* The error message if the store has failed with BK_EMOVED, or "". */
	char moved[1024];
};

/*
 * Connect to the metadata store, read the ledger layout and list the bookies.
 * Runs the loop until that is complete. On failure, *runtime is NULL.
 *
 * Returns BK_ENONODE if the default local store does not exist and `config` did
 * not ask to create it. That result is not logged, so that the caller can treat
 * it as an empty cluster.
 *
 * All other errors are logged. They include BK_ESTORE, BK_ETLS, BK_ESASL,
 * BK_ECONFIG, BK_EMOVED and BK_EACCESS. BK_ENOLEDGER means that a configured embedded
 * store does not exist.
 */
enum bk_status bk_runtime_open(const struct bk_runtime_config *config,
    struct bk_runtime **runtime);
/* Open a runtime on the loop and the metadata store that a daemon already has.
 * This blocks until the bookies are listed. Closing the runtime closes only its
 * connections to bookies. */
enum bk_status bk_runtime_attach(struct bk_loop *loop,
    const struct bk_tree *tree, bool local, struct bk_runtime **runtime);
/* Start no more local bookies, because the program is shutting down. */
void bk_runtime_stop_starting(struct bk_runtime *s);
/* Return whether this failure may be temporary, so that the same command could
 * succeed later. */
bool bk_waiting_can_help(enum bk_status status);
/* Free the runtime, which may be NULL. Any reader, writer or metadata operation
 * that is still active may have its callback called with BK_ECANCELED. */
void bk_runtime_close(struct bk_runtime *s);

/* Restart the local bookies after all have become unreachable. Blocks until
 * they run, or returns BK_EUNREACHABLE if none can be started. Only one such
 * call may be in progress. */
enum bk_status bk_runtime_restart_bookies(struct bk_runtime *s);
/* Like bk_runtime_restart_bookies(), but act only if a local bookie is down, and
 * also wait until the registry lists it. s->demand must be true. */
void bk_runtime_revive_bookies(struct bk_runtime *s);

/* Try at once to reach the registered bookies that have failed, without waiting
 * for their backoff. s->registry must not be NULL. */
void bk_runtime_retry_bookies(struct bk_runtime *s);

/* Return the directory of the embedded metadata store, or NULL. */
const char *bk_runtime_store_dir(struct bk_runtime *s);

/* Set each of the ensemble size, write quorum and ack quorum in *p to its
 * default if it is 0. The defaults, in that order, are 2, 2 and 2 with the
 * embedded metadata store, and 3, 3 and 2 otherwise. A default is adjusted if
 * it conflicts with a value that the caller has set. Also set p->allow_degraded,
 * which is true only if the caller has left the first two to their defaults. */
void bk_runtime_quorum(const struct bk_runtime *s, struct bk_ledger_params *p);

/*
 * Like bk_status_text(), but adds details about the bookies. For BK_ENOTENOUGH
 * (too few bookies), it adds how many are required, writable and read-only, or
 * says that they did not respond. For BK_EOUTCOME (the outcome of a write is
 * unknown), it adds how many are read-only. The result is valid until the next
 * call.
 */
const char *bk_runtime_status_text(const struct bk_runtime *s,
    enum bk_status status);
/* Log the error "OBJECT: MESSAGE", where `fmt` produces OBJECT and MESSAGE
 * describes `status`. Return the exit status that corresponds to `status`. */
int bk_runtime_fail(enum bk_status status, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Log that `object` was not found because the local metadata store does not
 * exist yet, and return the exit status. Call this after bk_runtime_open() has
 * returned BK_ENONODE. */
int bk_runtime_fail_no_store(const char *object);

#endif
