/*
 * directory.h - the directory that holds the backups of one cluster; see bk-disk(5).
 *
 *   lock                   exclusive during a backup, and shared during a restore
 *   manifests/NUMBER-DATE  the metadata of one backup
 *   ledgers/NAME.bk        the entries of one ledger, which the backups share
 */
#ifndef LEDGER_BACKUP_DIRECTORY_H
#define LEDGER_BACKUP_DIRECTORY_H

#include "base/status.h"

#include <dirent.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/stat.h>

#define MANIFESTS_DIR "manifests"
#define LEDGERS_DIR "ledgers"
#define UNFINISHED_PREFIX LEDGERS_DIR "/unfinished-"
#define FILE_SUFFIX ".bk"
/* The size of a buffer for a path that is relative to the directory. */
#define BACKUP_PATH 96

struct directory {
	const char *path;
	int fd, lock;
	struct stat owner;
	/* The manifests that existed at the last listing, oldest first. */
	struct dirent **manifests;
	size_t nmanifests;
	/* A bookie that uses the same file system, or "", and the percentage of disk usage at
	 * which it refuses writes; see bookie_disk.h. */
	char bookie[256];
	int limit;
	/* The embedded metadata store uses the same file system. */
	bool has_store;
	uint64_t written; /* The bytes that the current attempt has written. */
	/* ENOSPC or EDQUOT after a write has failed for lack of space, and otherwise 0. Such a
	 * failure is reported only by directory_close(), because a backup may try again. */
	int space_error;
	/* If directory_check_space() caused that failure, what it left the space for. */
	enum { SPARED_NOTHING, SPARED_BOOKIE, SPARED_STORE } spared;
	bool has_new_backup; /* Later failures are then reported at once. */
	/* The run has failed only because its backup is incomplete. */
	bool has_incomplete_backup;
	int code; /* The exit status of the first reported error, or EX_OK. */
};

/* Open and lock the directory. With `writes`, create it if it is missing. Call
 * directory_close() whatever the result. */
enum bk_status directory_open(struct directory *d, const char *path,
    bool writes);
/* Report `status` unless an error has been reported, and return the exit status. */
int directory_close(struct directory *d, enum bk_status status);

/* Report an error that ends the command with the exit status `code`. Both functions
 * return BK_ECANCELED, which the callers only pass on. */
enum bk_status directory_fail(struct directory *d, int code, const char *fmt,
    ...) __attribute__((format(printf, 3, 4)));
enum bk_status directory_fail_errno(struct directory *d, const char *file);

/* Call this before each write. Fail like a full disk if the write would come too close to
 * d->limit, or to filling the disk of the embedded store. The bookie keeps as much space as
 * this attempt takes, up to 2% of the disk, and the store up to 5%, so that a small backup
 * still succeeds on a nearly full disk. */
enum bk_status directory_check_space(struct directory *d, size_t bytes);

/* Return whether a bookie or the metadata store needs space on the same file system. */
static inline bool
directory_is_shared(const struct directory *d)
{
	return (d->bookie[0] != '\0' || d->has_store);
}

/* Open a private file for writing, and create it if necessary. Return -1 on failure. */
int directory_create(const struct directory *d, const char *file);
/* These functions return 0, or -1 with errno. */
int directory_rename(const struct directory *d, const char *from,
    const char *to);
int directory_unlink(const struct directory *d, const char *file);
/* Make the changes to a subdirectory durable. */
enum bk_status directory_sync(struct directory *d, const char *subdirectory);

/* List the manifests again. */
enum bk_status directory_list(struct directory *d);
/* Return the Unix time in milliseconds at which the backup with this manifest began. */
int64_t directory_manifest_time(const char *name);
/* Build the path of manifest `i`, or of a new manifest that follows all others. */
void directory_manifest(const struct directory *d, size_t i,
    char path[BACKUP_PATH]);
void directory_new_manifest(const struct directory *d, char path[BACKUP_PATH]);

#endif
