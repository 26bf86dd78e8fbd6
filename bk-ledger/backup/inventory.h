/*
 * inventory.h - records which backups need each file of a ledger, and deletes the backups
 * and files that are no longer needed.
 */
#ifndef LEDGER_BACKUP_INVENTORY_H
#define LEDGER_BACKUP_INVENTORY_H

#include "bk-ledger/backup/directory.h"

#include <stdint.h>

/* The kind of the record that holds the last explicit --keep, in decimal. */
#define KEEP_RECORD "keep"

/* Set `dir` and `instance`, and zero the other members. */
struct file_inventory {
	struct directory *dir;
	const char *instance; /* The id of the cluster. */
	struct needed_file *files;
	/* The index of the manifest that is being read, and afterwards that of the new one. */
	size_t current;
	/* All manifests from this index on could be read. */
	size_t readable_from;
	/* The last explicit --keep according to the newest manifest, or 0 if it is unknown. */
	int64_t recorded_keep;
	/* While `spares` is set, pruning keeps the manifest with the index `spared`. */
	bool spares;
	size_t spared;
	bool is_quiet; /* Damaged manifests have been reported already. */
};

/* Read all manifests. Fail if they belong to another cluster. */
enum bk_status file_inventory_read(struct file_inventory *inv);
/* Return the file's stamp in the newest manifest that lists it, or 0. */
uint32_t file_inventory_stamp(const struct file_inventory *inv,
    const char *path);
/* Record that the new backup needs a file. */
void file_inventory_add(struct file_inventory *inv, const char *path,
    uint32_t stamp);
/* Exempt the manifest with this index and its files from pruning, while inv->spares is
 * set. */
enum bk_status file_inventory_spare(struct file_inventory *inv, size_t index);
/* Delete the `count` oldest manifests, and then the files that no other backup needs. A
 * file is also kept if keep(arg, path) is true; `keep` may be NULL. */
enum bk_status file_inventory_prune(struct file_inventory *inv, size_t count,
    bool (*keep)(void *arg, const char *path), void *arg);
void file_inventory_fini(struct file_inventory *inv);

#endif
