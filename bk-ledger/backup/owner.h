/*
 * owner.h - reads the metadata of an owner of ledgers, which is a named log or a hub
 * shard, in the form in which a restore stores it. All functions block.
 */
#ifndef LEDGER_BACKUP_OWNER_H
#define LEDGER_BACKUP_OWNER_H

#include "bk-ledger/backup/manifest.h"

#include "meta/ledger/tree.h"

/* Set `name` and `is_shard`, and zero the other members. */
struct ledger_owner {
	/* The name of the log, or that of the shard's node. */
	const char *name;
	bool is_shard;
	struct manifest_list nodes;
	int64_t *ledgers; /* The ledger ids, oldest first. */
	size_t nledgers;
};

/* Replace the nodes and the ledgers with the present ones. An owner that has been deleted
 * has none. Return BK_EVERSION if a log was truncated during the call, and BK_EBADMETA
 * if its nodes are invalid. */
enum bk_status ledger_owner_read(struct ledger_owner *o,
    const struct bk_tree *t);
void ledger_owner_fini(struct ledger_owner *o);

#define OWNER_SIZE 300
/* Name the log or shard that has created a ledger. Return false if there is none. */
bool ledger_owner_describe(const struct bk_ledger_meta *m,
    char text[OWNER_SIZE]);

#endif
