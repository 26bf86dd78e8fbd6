/*
 * chain.h - named logs in the metadata store.
 *
 * A named log is a name that points to a chain: a sequence of ledgers, numbered
 * by position. This module encodes the nodes of a chain and changes them
 * atomically. Locking and rollover are in lib/client. The functions that access the
 * store block.
 *
 * Apache's command nukeexistingcluster refuses to delete a ledgers root that
 * contains unknown nodes. The nodes of named logs are therefore stored beside
 * the root, for example in "/ledgers-bk" for the root "/ledgers":
 *   names/NAME             the chain id, as text
 *   chains/ID              the chain record (struct bk_chain)
 *   chains/ID/pNNNNNNNNNN  a page of up to 1000 ledger ids
 *   chains/ID/holder       the writer lock, an ephemeral node
 */
#ifndef BK_CHAIN_H
#define BK_CHAIN_H

#include "meta/ledger/ledger_tree.h"

#define BK_CHAIN_PAGE 1000
#define BK_NAME_MAX 200 /* Maximum length of a named log's name, in bytes. */

enum bk_chain_state {
	BK_CHAIN_WRITING = 1,
	BK_CHAIN_ENDED = 2,
	BK_CHAIN_DELETED = 3
};

/* The total length of the ledgers at the positions [from, to), all of which were closed when
 * they were counted. Dumps and backups omit it. */
struct bk_chain_total {
	uint64_t from, to;
	int64_t bytes;
};

/* The record of a chain, the sequence of ledgers in a named log. It is stored
 * as the line "bkchain 1" followed by "key value" lines. Keys whose value is 0
 * or empty may be omitted, and unknown keys are ignored. */
struct bk_chain {
	int64_t id;
	uint64_t epoch; /* incremented each time a writer opens the log */
	enum bk_chain_state state;
	/* Position, in the log's list of ledgers, of the oldest ledger that
	 * truncation has not removed. */
	uint64_t first;
	/* The number of ledgers that truncation has removed from the log but
	 * may not have deleted yet. They are at the positions directly before
	 * `first`. */
	uint64_t undeleted;
	/* How many ledgers were ever added. This is also the position of the
	 * next ledger. */
	uint64_t count;
	/* Identifies the process that holds the log's writer lock, by host,
	 * pid, boot id and start time. */
	char lock_owner[128];
	/* The replication settings for new ledgers of the log. */
	int32_t ensemble_size, write_quorum, ack_quorum;
	/* 1 if the first two are defaults that the user did not choose; see
	 * bk_ledger_params.allow_degraded. */
	int32_t allow_degraded;
	int64_t deleted_ms; /* When the log was deleted (wall clock), or 0. */
	/* Retention and rollover settings, each 0 if not set. The keep_*
	 * members limit the age, total size and number of the ledgers that the
	 * log retains. The roll_* members are the size and age at which the
	 * writer closes its ledger and starts a new one. */
	int64_t keep_age_ms, keep_bytes, keep_count;
	int64_t roll_bytes, roll_age_ms;
	/* Asks the log's writer to close the last ledger and start a new one.
	 * The value is a BK_ROLL_FOR_ constant that gives the reason, or 0 for
	 * no request. Appending a ledger resets it to 0. */
	int32_t roll_requested;
	/* If the record of a log with retention was restored from a backup,
	 * this is `count` as of the backup, and otherwise 0. The ledgers before
	 * that position may have expired after the backup. */
	uint64_t restored;
	struct bk_chain_total total; /* A cache for keep_bytes, or zeros. */
	/* The log has listed a ledger with BK_LAG_KEY. The first line is then
	 * "bkchain 2". */
	bool is_lagged;
};

/*
 * Reasons for asking a named log's writer to roll over, that is, to close its
 * ledger and start a new one.
 *
 * - BK_ROLL_FOR_TRUNCATION: the current ledger is to be removed. The writer
 *   ignores this request while the ledger is empty, if the log has a limit on
 *   its number of ledgers, or if it stores its input as one byte stream.
 * - BK_ROLL_FOR_REPAIR: the current ledger is to be repaired.
 */
enum { BK_ROLL_FOR_TRUNCATION = 1, BK_ROLL_FOR_REPAIR };

/* Append the encoded record to out. Return 0, or -1 with errno set to ENOMEM,
 * or to EINVAL if the decoder would refuse the record. */
int bk_chain_encode(const struct bk_chain *c, struct bk_buf *out);
/* Decode a chain record. Return BK_OK, BK_EBADMETA, or BK_ENEWER for an
 * unsupported format version. */
enum bk_status bk_chain_decode(struct bk_bytes data, struct bk_chain *c);

/* One page of a named log's list of ledgers. Page p holds the ledger ids at
 * positions 1000 * p to 1000 * p + 999. It is stored as the line "bkpage 1"
 * followed by one id per line. A ledger removed by truncation is "-" in the
 * text and -1 in this struct. */
struct bk_chain_page {
	int64_t ledgers[BK_CHAIN_PAGE];
	size_t n;
};
int bk_chain_page_encode(const struct bk_chain_page *p, struct bk_buf *out);
enum bk_status bk_chain_page_decode(struct bk_bytes data,
    struct bk_chain_page *p);

/* Return whether name is valid for a log: 1 to BK_NAME_MAX bytes of
 * [A-Za-z0-9._-] and non-ASCII UTF-8. It must not start with "." or "-", and
 * must not be all digits, because that denotes a ledger id. */
bool bk_named_log_valid(const char *name);

/* Build node paths. Return 0, or -1 if the path is too long. The path is then
 * "", which the store rejects, so callers may ignore the result. */
int bk_chain_root(const struct bk_tree *t, char path[BK_PATH_MAX + 1]);
int bk_named_log_path(const struct bk_tree *t, const char *name,
    char path[BK_PATH_MAX + 1]);
int bk_chain_path(const struct bk_tree *t, int64_t chain_id,
    char path[BK_PATH_MAX + 1]);
int bk_chain_page_path(const struct bk_tree *t, int64_t chain_id, uint64_t page,
    char path[BK_PATH_MAX + 1]);
int bk_chain_lock_path(const struct bk_tree *t, int64_t chain_id,
    char path[BK_PATH_MAX + 1]);

/* The key in a ledger's custom metadata that holds the name of the log for
 * which the ledger was created. Bookies use the name for access control,
 * because a client's permissions can be limited to certain logs. */
#define BK_NAME_KEY "bk.name"
/*
 * The key in a ledger's custom metadata that marks the ledger as a continuation
 * of the previous ledger in its named log.
 *
 * A user can limit how many ledgers a log retains. The writer may start extra
 * ledgers that the user's rollover settings do not call for. These must not
 * count towards the limit, so they are marked as continuations. A ledger and
 * its continuations form a "run", which counts as one ledger. The key's value
 * is the position of the run's first ledger in the log's list of ledgers.
 */
#define BK_RUN_KEY "bk.run"
/* The key in a ledger's custom metadata that marks the ledger as a later part
 * of one byte stream, such as a large file, that spans several ledgers of a
 * named log. As long as the retention policy keeps such a ledger, it also keeps
 * the earlier ledgers of the stream, so that the stream stays complete. */
#define BK_STREAM_KEY "bk.stream"

/* A snapshot of a chain (a named log's list of ledgers), with the node versions
 * that bk_chain_commit() needs for its compare-and-set. */
struct bk_chain_snapshot {
	struct bk_chain chain;
	int32_t version;
	/* The last page of the log's list of ledger ids. It holds the id of the
	 * newest ledger. */
	struct bk_chain_page last_page;
	/* Node version of last_page, or -1 if the log has no page of ledger
	 * ids. */
	int32_t page_version;
};

/* Return the id of a log's newest ledger, or -1 if the log has no ledger. */
int64_t bk_chain_last_ledger(const struct bk_chain_snapshot *at);
/* Add a ledger to the end of a snapshot, for bk_chain_commit(). */
void bk_chain_append(struct bk_chain_snapshot *next, int64_t ledger_id);
/* Return the name of the log to which a ledger belongs, or an empty name. The
 * result points into `m`. */
struct bk_bytes bk_ledger_log_name(const struct bk_ledger_meta *m);

/* Read a consistent snapshot of a named log's chain record and of its last page
 * of ledger ids. Return BK_ENONODE if the chain does not exist. Otherwise the
 * watch `w` is set on the node of the chain record. */
enum bk_status bk_chain_read(const struct bk_tree *t, int64_t chain_id,
    struct bk_watch w, struct bk_chain_snapshot *at);
/* Read one page of a chain's ledger ids. Return BK_ENONODE if the page does not
 * exist, for example because truncation removed all its ledgers. `version` may be NULL. */
enum bk_status bk_chain_page_read(const struct bk_tree *t, int64_t chain_id,
    uint64_t index, struct bk_chain_page *page, int32_t *version);
/* Like bk_chain_read() without a watch. The first page is requested together with
 * the record, which saves a round trip unless the log has several pages. */
enum bk_status bk_chain_open(const struct bk_tree *t, int64_t chain_id,
    struct bk_chain_snapshot *at);
/* Like bk_chain_open(), but also find out whether the node of the writer lock may exist.
 * Return BK_ENONODE for a log that is being deleted. */
enum bk_status bk_chain_open_with_lock(const struct bk_tree *t,
    int64_t chain_id, struct bk_chain_snapshot *at, bool *is_locked);
/* Look up the id of a log's chain by the log's name. Return BK_ENONODE if there is
 * no such log. */
enum bk_status bk_named_log_lookup(const struct bk_tree *t, const char *name,
    int64_t *chain_id);
/* Like bk_named_log_lookup(), but also return the stat of the name node. */
enum bk_status bk_named_log_stat(const struct bk_tree *t, const char *name,
    int64_t *chain_id, struct bk_node_stat *stat);
/* Create a named log with no ledgers, or return BK_EEXIST. Only the quorums,
 * limits and state are taken from `settings`. A state of 0 means
 * BK_CHAIN_WRITING. In that state, a reader that follows the empty log waits
 * for the first writer. */
enum bk_status bk_named_log_create(const struct bk_tree *t, const char *name,
    const struct bk_chain *settings, int64_t *chain_id);
/* Do the same with a result of bk_ledger_id_range(), or -1. That saves a round
 * trip. */
enum bk_status bk_named_log_create_in_range(const struct bk_tree *t,
    const char *name, const struct bk_chain *settings, int64_t id_range,
    int64_t *chain_id);

/* The maximum number of operations that a caller may add to the atomic request
 * of bk_chain_commit(). */
#define BK_CHAIN_EXTRA_OPS_MAX 4

/*
 * Atomically change a chain (a named log's list of ledgers) from the snapshot
 * `at` to the state `next`. A single multi-operation request does the
 * following:
 *
 * - It checks that the chain record's version is still at->version, and writes
 *   the record if it changed.
 * - It writes the last page if that page changed. `next` may add at most one
 *   page.
 * - It applies the operations in `more`, such as creating the writer lock,
 *   checking a ledger's version or changing older pages.
 *
 * The node versions in `next` are ignored, and become the new versions on success.
 * BK_EVERSION means that a node changed since it was read. Errors such as BK_EEXIST
 * come from the operations in `more`. After BK_ESTORE or BK_ESESSION the outcome is
 * unknown: the caller must read the chain and check its epoch and count.
 */
enum bk_status bk_chain_commit(const struct bk_tree *t,
    const struct bk_chain_snapshot *at, struct bk_chain_snapshot *next,
    const struct bk_meta_op *more, size_t nmore);

#endif
