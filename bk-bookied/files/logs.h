/*
 * logs.h - the set of existing entry logs, with a bounded cache of their file
 * descriptors. Any thread may call these functions.
 */
#ifndef BOOKIE_LOGS_H
#define BOOKIE_LOGS_H

#include "bk-bookied/files/damage.h"

#include <stddef.h>
#include <stdint.h>

struct logs;
struct manifest;

#define LOGS_OPEN_MAX 256

/* Create a set that keeps at most open_max idle logs open. Directory names passed to
 * the set must outlive it. */
struct logs *logs_new(size_t open_max);
void logs_free(struct logs *logs);

/* Set the manifest that logs_remove() updates when it deletes an entry log. */
void logs_set_manifest(struct logs *logs, struct manifest *manifest);
/* Protect a damaged entry log from removal and compaction. The log's index
 * omits the entries that could not be read, so the log may look unused although
 * it still holds needed entries. */
void logs_preserve(struct logs *logs, uint32_t number);
bool logs_has_preserved(struct logs *logs);
/* End the protection of all such logs, because none of their omitted entries is needed. */
void logs_release_preserved(struct logs *logs);
/* Return the known damage of these logs. */
struct damage *logs_damage(struct logs *logs);
/* Close a log's descriptor unless it is in use. The next use reopens the file,
 * and so notices if the file was deleted. */
void logs_close_idle(struct logs *logs, uint32_t number);

/* Add a finished log of the given size. */
void logs_add(struct logs *logs, const char *dir, uint32_t number,
    uint64_t bytes);
/* Remove a log from the manifest, the set and the disk. Current users can keep
 * reading it. Return 0, or -1 with errno set. *fd becomes a writable descriptor
 * of the deleted file, or -1. The file's space is in use until it is closed. */
int logs_remove(struct logs *logs, uint32_t number, int *fd);
bool logs_has(struct logs *logs, uint32_t number);
/* Return the directory of a log, or NULL if the log is unknown or replaced. */
const char *logs_dir(struct logs *logs, uint32_t number);
/* Mark a log as replaced by compaction. The log is then obsolete, and it is not an
 * error if its file is missing. */
void logs_mark_replaced(struct logs *logs, uint32_t number);
/* Add the output log of a compaction and mark the input logs as replaced, in one atomic
 * step. */
void logs_add_replacement(struct logs *logs, const char *dir, uint32_t number,
    uint64_t bytes, const uint32_t *replaced, size_t nreplaced);
bool logs_is_replaced(struct logs *logs, uint32_t number);

size_t logs_count(struct logs *logs);
uint64_t logs_bytes(struct logs *logs);

/* A description of one log, as returned by logs_list(). */
struct log_info {
	uint32_t number;
	uint64_t bytes;
	bool is_replaced;
	bool is_preserved;
};
/* List all logs by number. The caller frees *list. */
void logs_list(struct logs *logs, struct log_info **list, size_t *n);

/* A handle on an open log, valid until logs_release(). */
struct log_handle {
	struct log *log;
	int fd;
	/* Initial value for the checksums of this log's extents. */
	uint32_t seed;
};

/*
 * Get a handle on a log. Return 0, or -1 with errno set by open(2) or to:
 *
 * - ENOENT if the log does not exist
 * - ESTALE if it has been replaced
 * - EAGAIN if may_open is false and the call would block
 * - EBADMSG if its header is damaged
 */
int logs_acquire(struct logs *logs, uint32_t number, bool may_open,
    struct log_handle *use);
/* Get a handle on a log only if it is already open. Return whether it is. */
bool logs_acquire_open(struct logs *logs, uint32_t number,
    struct log_handle *use);
void logs_release(struct logs *logs, const struct log_handle *use);

#endif
