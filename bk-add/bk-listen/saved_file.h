/*
 * saved_file.h - the files in which bk-listen keeps the lines that it could not store.
 * bk-disk(5) describes their format. A process locks each file that it has open.
 */
#ifndef ADD_SAVED_FILE_H
#define ADD_SAVED_FILE_H

#include "bk-add/bk-listen/saved_owner.h"

#include <sys/types.h>

struct saved_line {
	struct bk_bytes payload;
	int64_t time_ms;
	/* The id with which the line was sent to the file's ledger, or -1. */
	int64_t entry_id;
};

struct saved_file {
	const struct saved_owner *owner;
	char path[PATH_MAX];
	int fd;
	uint64_t id;         /* A random number. */
	int64_t ledger_id;   /* The ledger that had lines in flight, or -1. */
	uint64_t total;      /* The number of lines that the header records. */
	uint64_t count;      /* The lines that have been written or read. */
	off_t start, offset; /* Where the first and the next record begin. */
	off_t size;
	bool is_sealed, is_damaged;
	struct bk_buf buf;
};

/* Return the file's id without two bits, so that it fits into signed fields. */
static inline int64_t
saved_file_short_id(const struct saved_file *f)
{
	return ((int64_t)(f->id >> 2));
}

/* Create the owner's next file. These three functions return 0, or -1 with errno. Call
 * saved_file_finish() even after a failure: it keeps the lines that were written. */
int saved_file_create(struct saved_file *f, const struct saved_owner *owner,
    int64_t ledger_id);
int saved_file_put(struct saved_file *f, const struct saved_line *line);
int saved_file_finish(struct saved_file *f);

/* Open the owner's files, oldest first, and set *n to their number. A file that cannot be
 * used causes a warning and is left alone. The caller closes the files and frees the array. */
struct saved_file *saved_files_open(const struct saved_owner *owner, size_t *n);
/* Get the next intact line, which is valid until the next call. Return false at the end. */
bool saved_file_get(struct saved_file *f, struct saved_line *line);
/* Make the line with this index the next one. */
void saved_file_seek(struct saved_file *f, uint64_t index);
/* Remove a file whose lines are all read and stored. A damaged file is renamed instead. */
void saved_file_remove(struct saved_file *f);
void saved_file_close(struct saved_file *f);

#endif
