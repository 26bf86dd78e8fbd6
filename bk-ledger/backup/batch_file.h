/*
 * batch_file.h - the container of all files of a backup: a header with the format
 * version, followed by entry batches, which are compressed and checksummed.
 */
#ifndef LEDGER_BATCH_FILE_H
#define LEDGER_BATCH_FILE_H

#include "bk-ledger/backup/batch_map.h"
#include "bk-ledger/backup/directory.h"

#include "wire/bookie/batch.h"

#include <stdio.h>

/* Only a single large entry makes a batch of this size. */
#define LARGE_BATCH ((size_t)1024 * 1024)

/* A file that has a temporary name until it is complete. */
struct batch_output {
	struct directory *dir;
	/* The first error, which has been reported. Later calls then do nothing. */
	enum bk_status status;
	char temporary[BACKUP_PATH];
	int fd;
	struct bk_batch_builder builder;
	struct bk_zstd zstd;
	struct bk_buf unwritten;
};

/* Create a file. `label` distinguishes it from the other unfinished files. */
void batch_output_open(struct batch_output *out, struct directory *dir,
    const char *label);
/* Append one entry, or a whole batch. Entry ids must ascend. */
void batch_output_entry(struct batch_output *out,
    const struct bk_batch_entry *e);
void batch_output_batch(struct batch_output *out, struct bk_bytes batch);
/* Write all entries, so that the file can be read under its temporary name. */
enum bk_status batch_output_flush(struct batch_output *out);
/* Raise the file's version, so that releases that know only complete backups refuse it. */
void batch_output_mark_incomplete(struct batch_output *out);
/* Sync the file and rename it to `path`. The caller syncs the subdirectory. */
enum bk_status batch_output_commit(struct batch_output *out, const char *path);
/* Free `out`, and delete the file unless it was committed. */
void batch_output_close(struct batch_output *out);

struct batch_input {
	/* BK_EDAMAGE, BK_ENEWER or BK_ESYS once reading has failed. Nothing is reported. */
	enum bk_status status;
	const char *why;
	/* The failure lies in the file or its disk, so another attempt would not help. */
	bool is_damaged;
	/* The current batch. */
	struct bk_batch_header header;
	struct bk_bytes batch;
	size_t largest; /* The size of the largest batch so far. */

	bool skips_damage;
	FILE *file;
	off_t offset; /* The offset of the next batch. */
	struct batch_map map;
	struct bk_buf buffer;
	struct bk_batch_reader entries;
	struct bk_zstd zstd;
};

void batch_input_open(struct batch_input *in, const struct directory *dir,
    const char *path);
/* Open the damaged file of a closed ledger. Reading then skips the damaged batches, and
 * may block; see batch_map.h. Only other errors are failures. */
void batch_input_open_damaged(struct batch_input *in,
    const struct directory *dir, const char *path, struct bk_env *env,
    int64_t id, const struct bk_ledger_meta *m);
/* Read the next batch and verify its checksum. Return false at the end of the file, and
 * after a failure. */
bool batch_input_next(struct batch_input *in);
/* Open the current batch in in->entries. Return false after a failure. */
bool batch_input_decode(struct batch_input *in);
/* Record that the file is damaged, unless reading has failed already. Return false. */
bool batch_input_reject(struct batch_input *in, const char *why);
/* Free `in`, and return its status. Its status and reason remain valid. */
enum bk_status batch_input_close(struct batch_input *in);
/* Report the failure of `in` as directory_fail() does. */
enum bk_status batch_input_report(const struct batch_input *in,
    struct directory *dir, const char *path);

#endif
