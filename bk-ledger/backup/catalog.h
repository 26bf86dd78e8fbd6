/*
 * catalog.h - the ledgers that a running backup knows, and the steps that save one.
 *
 * A ledger is loaded, measured if it is open, copied, and finally put into the manifest.
 * The steps block. They return BK_ENOLEDGER if the ledger has been deleted.
 * A ledger with invalid metadata counts as copied, and gets a record without data.
 */
#ifndef LEDGER_BACKUP_CATALOG_H
#define LEDGER_BACKUP_CATALOG_H

#include "bk-ledger/backup/inventory.h"
#include "bk-ledger/backup/ledger_fetch.h"
#include "bk-ledger/backup/manifest.h"

#include "base/xalloc.h"
#include "connect/runtime.h"
#include "tool/progress.h"

#include <uthash.h>

/* The number of ledgers that are copied at once. Each holds a few of its entries in
 * memory. */
#define COPY_WIDTH 3

struct catalog_item {
	UT_hash_handle hh;
	int64_t id, created_ms;
	enum {
		ITEM_NEW,
		ITEM_DELETED,
		ITEM_LOADED,
		ITEM_COPIED,
		ITEM_IN_MANIFEST
	} state;
	bool was_open; /* The ledger was open when it was last loaded. */
	bool is_index, is_of_shard, is_pinned;
	bool has_new_file;  /* This run has added the file to the directory. */
	struct bk_buf meta; /* The encoded metadata. */
	struct ledger_end end;
	/* The key and the data of the ledger's GAP_RECORD, or NULL and no data. */
	char *gap_key;
	struct bk_buf gap;
	char path[BACKUP_PATH]; /* The file, or "" while its end is unknown. */
	uint32_t stamp;
};

struct catalog {
	struct bk_runtime *s;
	struct directory *dir;
	struct file_inventory inventory;
	struct manifest_output manifest;
	struct bk_progress_state progress;
	struct catalog_item *items;
	bool lacks_shard; /* The nodes of a shard cannot be decoded. */
};

/* Return the item of a ledger, or NULL. */
struct catalog_item *catalog_find(const struct catalog *c, int64_t id);
/* Read the ledger's metadata, unless a copy of the whole closed ledger exists already. The
 * ledger has an item afterwards, unless memory has run out. */
enum bk_status catalog_load(struct catalog *c, int64_t id);
enum bk_status catalog_check_exists(struct catalog *c,
    struct catalog_item *item);
/* Try to keep the bookies from collecting a loaded ledger, until it is unpinned or the
 * command ends. A pinned ledger cannot be repaired. */
void catalog_pin(struct catalog *c, struct catalog_item *item);
void catalog_unpin(struct catalog *c, int64_t id);
/* If the ledger is open, find its present end without fencing it. */
enum bk_status catalog_measure(struct catalog *c, struct catalog_item *item);
/* Make sure that the directory has the ledger's entries up to that end. */
enum bk_status catalog_copy(struct catalog *c, struct catalog_item *item);
/* Add a copied ledger to the manifest. */
void catalog_put(struct catalog *c, struct catalog_item *item);
/* Report the failure of a step, unless it is BK_ENOLEDGER. Return the status to pass
 * on. */
enum bk_status catalog_report(struct catalog *c, int64_t id,
    enum bk_status status);
/* After a failure, unpin all ledgers. With `removes_files`, also delete the files that no
 * finished backup needs. */
void catalog_abandon(struct catalog *c, bool removes_files);
void catalog_fini(struct catalog *c);

#endif
