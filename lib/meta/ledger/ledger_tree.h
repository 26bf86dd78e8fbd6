/*
 * ledger_tree.h - ledgers in the metadata store, in Apache BookKeeper's layout:
 * id generation, node paths, listing, and updates by compare-and-set.
 *
 * The functions that return an enum bk_status block (see env/fiber.h). If the
 * response to a write is lost (BK_ESTORE or BK_ESESSION), the write is checked and
 * retried with exponential backoff until the tree's retry timeout expires. A caller
 * that still gets one of these errors cannot know whether the write took effect.
 * BK_ECANCELED means that the store was closed or the fiber cancelled.
 */
#ifndef BK_LEDGER_TREE_H
#define BK_LEDGER_TREE_H

#include "meta/codec/ledger_meta.h"
#include "meta/store/meta.h"

/* Return whether `status` means that the metadata store's response was lost. A
 * write may then have taken effect or not. */
bool bk_response_lost(enum bk_status status);

enum bk_layout {
	/* The path of a ledger's node spells out the ledger id in 10 digits if
	 * the id is below 2^31 - 1, and in 19 digits otherwise. */
	BK_LAYOUT_HIERARCHICAL,
	BK_LAYOUT_LONG,
	/* Ledger paths always spell out the id in 10 digits. */
	BK_LAYOUT_LEGACY,
	BK_LAYOUT_FLAT,
};

/* Identifies the metadata nodes of one cluster. The struct owns no memory and
 * may be copied. */
struct bk_tree {
	struct bk_meta *meta;
	char root[BK_PATH_MAX + 1];
	enum bk_layout layout;
	/* How long to keep retrying a request whose response from the metadata
	 * store was lost, in ns. 0 means 30 s. */
	int64_t retry_timeout;
};

/* Build the path of a ledger's node. Return 0, or -1 if the path is too long or
 * the layout does not support the id. On failure, path is "", which the store
 * rejects with BK_EINVAL, so callers may ignore the result. */
int bk_ledger_path(const struct bk_tree *tree, int64_t ledger_id,
    char path[BK_PATH_MAX + 1]);

/* Convert between a layout and the content of the LAYOUT node. bk_layout_text()
 * returns a static string. bk_layout_parse() accepts format versions 1 and 2,
 * and returns 0, or -1 for an unknown layout. */
const char *bk_layout_text(enum bk_layout layout);
int bk_layout_parse(struct bk_bytes text, enum bk_layout *layout);
/* Look up a layout by its name in a URI, such as "flat". Return -1 if
 * unknown. */
int bk_layout_by_name(const char *name, enum bk_layout *layout);

typedef void bk_done_cb(void *arg, enum bk_status status);

/*
 * Open an existing cluster: call bk_node_sync() to see the latest writes, read
 * the LAYOUT node, and set tree->layout. The caller sets tree->meta and
 * tree->root first. `required_layout` is a layout name, or NULL to accept any.
 *
 * If the root exists but LAYOUT does not, create LAYOUT with the required
 * layout, or with the hierarchical layout if none is required.
 *
 * Return BK_ECONFIG for a different layout, BK_ENONODE for a missing root, and
 * BK_EBADMETA for an invalid LAYOUT.
 */
enum bk_status bk_tree_open(struct bk_tree *tree, const char *required_layout);
/* Create a cluster with tree->layout, as Apache's initnewcluster does. One
 * atomic request creates the root, the parent nodes of the writable and the
 * read-only bookies, and the node INSTANCEID. The node LAYOUT is created
 * afterwards. Missing parents of the root are created too. Return BK_EEXIST if
 * the root exists. */
enum bk_status bk_tree_init(struct bk_tree *tree);
/* Read the cluster's instance id, or return BK_ENONODE. The caller frees *text. */
enum bk_status bk_tree_instance(const struct bk_tree *tree, char **text);

/* This node, a suffix of the root, exists until "bk-ledger restore" has finished. */
#define BK_RESTORE_MARKER "-bk/restoring"
/* Return BK_ERESTORING if that node exists. */
enum bk_status bk_restore_check(const struct bk_tree *tree);

/* Generate a ledger id. Return BK_ETOOBIG if all ids that the cluster's layout
 * supports are used up. Return BK_ERESTORING during a restore, which keeps out writers,
 * because each of them needs a new ledger. */
enum bk_status bk_ledger_new_id(const struct bk_tree *tree, int64_t *id);
/* The two steps of bk_ledger_new_id(), each of which takes a round trip. The first
 * finds the high 32 bits of the ids that are now being generated. */
enum bk_status bk_ledger_id_range(const struct bk_tree *tree, int64_t *high);
enum bk_status bk_ledger_next_id(const struct bk_tree *tree, int64_t high,
    int64_t *id);

/* Read the ledger id that would be generated next, without consuming it. */
enum bk_status bk_id_counter_read(const struct bk_tree *tree, int64_t *next);
/* Advance the ledger id counter past the id `used`, so that this id is not
 * generated again. Some further ids are skipped, because higher ids may be in
 * use without the caller's knowledge. The counter never moves back. *next gets the
 * counter's new value. Return BK_ETOOBIG if that value would exceed the ids that
 * the cluster's layout supports. */
enum bk_status bk_id_counter_advance(const struct bk_tree *tree, int64_t used,
    int64_t *next);
/* Return the highest ledger id that the cluster can plausibly have generated
 * since its id counter had the value `counter`, for example in a backup. The
 * result is `counter` plus a large margin. A higher id was probably chosen by a
 * user. Do not advance the counter past such an id, because that could use up
 * most of the remaining ids. */
int64_t bk_id_counter_reach(const struct bk_tree *tree, int64_t counter);

/*
 * Create the metadata node of a new ledger, at node version 0, and store the
 * ledger id in *id. If `ledger_id` is -1, an unused id is generated. Otherwise
 * an id that is in use fails with BK_EEXIST. The stored metadata is a copy of
 * `m` with a random creation token. If the store's response is lost, the token
 * shows whether this call created the node.
 */
enum bk_status bk_ledger_create_node(const struct bk_tree *tree,
    int64_t ledger_id, const struct bk_ledger_meta *m, int64_t *id);

/* Read the metadata of a ledger, and optionally watch its node. `m` is initialized
 * in every case, and the caller frees it. `version` may be NULL. Return
 * BK_ENOLEDGER if the ledger does not exist, and BK_EBADMETA if its metadata is
 * invalid. */
enum bk_status bk_ledger_read(const struct bk_tree *tree, int64_t ledger_id,
    struct bk_watch w, struct bk_ledger_meta *m, int32_t *version);
/* Like bk_ledger_read(), but return the whole stat of the ledger's node. */
enum bk_status bk_ledger_stat(const struct bk_tree *tree, int64_t ledger_id,
    struct bk_watch w, struct bk_ledger_meta *m, struct bk_node_stat *stat);

/* The key in a ledger's custom metadata that holds the chain id of the named
 * log to which the ledger belongs. */
#define BK_CHAIN_KEY "bk.chain"
/* A lagged ledger may have timestamps in any order, but no entry is more than this
 * many milliseconds older than an earlier entry. The value never changes. */
#define BK_LAG_KEY "bk.lag"
/* A lagged ledger has this key instead of BK_CHAIN_KEY. */
#define BK_LAG_CHAIN_KEY "bk.lag.chain"

bool bk_ledger_is_lagged(const struct bk_ledger_meta *m);
/* Return whether the ledger was created for a named log. */
bool bk_ledger_has_chain(const struct bk_ledger_meta *m);
/* Return the chain id of that log, or -1. */
int64_t bk_ledger_chain_id(const struct bk_ledger_meta *m);
/* Store the chain id, after any BK_LAG_KEY has been set. Return 0, or -1 as
 * bk_ledger_meta_set_custom() does. */
int bk_ledger_set_chain_id(struct bk_ledger_meta *m, int64_t chain_id);

/*
 * Update the metadata of a ledger by compare-and-set. Start from *m and *version,
 * or read them first if *version is -1; `m` must be initialized in either case.
 * After a version conflict or a lost response, read the metadata again and repeat.
 * Version conflicts are retried without limit. A closed ledger of a named log is
 * always read first, and keeps its closing time; see closing_time.h.
 *
 * On each attempt, decide() gets a private copy of the
 * metadata, which it may modify. It returns:
 *
 * - BK_UPDATE_WRITE to store the copy.
 * - BK_UPDATE_DONE to succeed without writing.
 * - BK_UPDATE_STOP to fail with the error that it stored in *status.
 *
 * decide() must depend only on the metadata. After a lost response it may see
 * its own change, and must then return BK_UPDATE_DONE.
 *
 * In these three cases *m and *version become the stored metadata and its version. After any
 * other error they are the last that were known. BK_ENOLEDGER means that the ledger
 * was deleted.
 */
enum bk_update { BK_UPDATE_WRITE, BK_UPDATE_DONE, BK_UPDATE_STOP };
typedef enum bk_update bk_update_fn(void *arg, struct bk_ledger_meta *m,
    enum bk_status *status);
enum bk_status bk_ledger_update(const struct bk_tree *tree, int64_t ledger_id,
    bk_update_fn *decide, void *arg, struct bk_ledger_meta *m,
    int32_t *version);

/* Applies `op` in one transaction with other changes, blocking. */
typedef enum bk_status bk_commit_fn(void *arg, const struct bk_meta_op *op);
struct bk_joint_commit {
	bk_commit_fn *run; /* May be NULL. */
	void *arg;
};
/* Like bk_ledger_update(), but make the first write through `joint`, if any, and clear that. If
 * the transaction fails, the ledger is updated alone. */
enum bk_status bk_ledger_update_jointly(const struct bk_tree *tree,
    int64_t ledger_id, bk_update_fn *decide, void *arg,
    struct bk_joint_commit *joint, struct bk_ledger_meta *m, int32_t *version);

/* Delete a ledger's node at any version, and the parent nodes that become
 * empty. Deleting a missing ledger succeeds. */
enum bk_status bk_ledger_remove(const struct bk_tree *tree, int64_t ledger_id);

/* Bookies normally keep the entries of a deleted ledger while a named log or a
 * hub still refers to it. bk_ledger_mark_forced() creates a marker node to
 * record that the user forced the deletion, which lets the bookies discard the
 * entries. bk_ledger_was_forced() returns BK_OK if the marker exists, and
 * BK_ENONODE if it does not. */
enum bk_status bk_ledger_mark_forced(const struct bk_tree *tree,
    int64_t ledger_id);
enum bk_status bk_ledger_was_forced(const struct bk_tree *tree,
    int64_t ledger_id);

/*
 * Call each(arg, id) in ascending order for every ledger that exists when the
 * walk starts. each() may block; if it fails, the walk ends with its error. A
 * directory node that was deleted meanwhile is skipped. Any other error ends
 * the walk with that error, so that a partial list is never taken for complete.
 */
typedef enum bk_status bk_ledger_id_fn(void *arg, int64_t ledger_id);
enum bk_status bk_ledger_walk(const struct bk_tree *tree, bk_ledger_id_fn *each,
    void *arg);

#endif
