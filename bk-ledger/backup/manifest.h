/*
 * manifest.h - the file that holds the metadata of one backup; see bk-disk(5).
 *
 * A manifest is a list of records with the kinds and keys of a dump (cluster/dump.c),
 * except that the key of a ledger is the path of its file.
 */
#ifndef LEDGER_BACKUP_MANIFEST_H
#define LEDGER_BACKUP_MANIFEST_H

#include "bk-ledger/backup/batch_file.h"

/* The kind of a record that makes a backup incomplete. Its key names a ledger or an owner of
 * ledgers, and its data says what is missing. Both are text for the operator. */
#define GAP_RECORD "gap"

struct manifest_record {
	const char *kind, *key;
	/* For a ledger, its ledger_file_stamp(); otherwise 0. */
	uint32_t stamp;
	struct bk_bytes data;
};

static inline bool
manifest_is(const struct manifest_record *r, const char *kind)
{
	return (strcmp(r->kind, kind) == 0);
}

/* A list that owns its records. Zero the struct to initialize it. */
struct manifest_list {
	struct manifest_record **records;
	size_t n;
};

/* Append a copy of a record to `list`, which is a struct manifest_list. */
enum bk_status manifest_list_add(void *list, const struct manifest_record *r);
/* Free the records, and leave the list empty. */
void manifest_list_fini(struct manifest_list *list);

/* Zero the struct, and open `file`. The caller also closes `file`. */
struct manifest_output {
	struct batch_output file;
	int64_t nrecords;
};

void manifest_put(struct manifest_output *out, const struct manifest_record *r);
void manifest_put_gap(struct manifest_output *out, const char *what,
    struct bk_bytes why);
/* Write the last record. The manifest can then be read under its temporary name. */
enum bk_status manifest_finish(struct manifest_output *out);
/* Give a finished manifest its name, and make it durable together with the ledgers' files. */
enum bk_status manifest_commit(struct manifest_output *out, const char *path);

typedef enum bk_status manifest_fn(void *arg, const struct manifest_record *r);
/* Pass each record of an opened manifest to `fn`, and return the first error of `fn`. An
 * error of the file is left in in->status. */
enum bk_status manifest_visit(struct batch_input *in, manifest_fn *fn,
    void *arg);

#endif
