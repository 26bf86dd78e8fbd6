/*
 * store_manifest.c - checks the manifest when the ledger storage opens, and
 * keeps it up to date afterwards.
 *
 * Startup fails if a file was lost and the affected ledgers are unknown. With
 * accept_damage, startup continues and all ledgers enter limbo. The manifest
 * records that fact durably before the lost file's record is removed, so that a
 * crash cannot hide the loss.
 */
#include "bk-bookied/store/store_impl.h"

#include "base/log/log.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

enum bk_status
store_manifest_error(const struct store *s, char why[STORE_WHY])
{
	(void)snprintf(why, STORE_WHY, "%s/%s: %s", s->dirs[0],
	    FILENAME_MANIFEST, strerror(errno));
	return (BK_ESYS);
}

enum bk_status
store_accept_loss(struct store *s, enum bk_status status, char why[STORE_WHY])
{
	if (status != BK_EDAMAGE || !s->accept_damage) {
		(void)snprintf(why, STORE_WHY, "%s", s->verify.why);
		return (status);
	}
	bk_log(BK_LOG_ERROR,
	    "%s; all ledgers are in limbo until 'bk-ledger replicate' "
	    "has repaired them",
	    s->verify.why);
	s->has_loss = true;
	if (manifest_set_limbo(s->manifest, true) == -1)
		return (store_manifest_error(s, why));
	return (BK_OK);
}

/* Verify the journal segments that the manifest lists. If a segment is lost and
 * accept_damage is set, mark that segment as damaged, so that it is never
 * recycled. */
static enum bk_status
check_segments(struct store *s, char why[STORE_WHY])
{
	struct manifest_file f = {0};
	enum bk_status status;

	while (manifest_next(s->manifest, &f)) {
		if (f.kind != MANIFEST_SEGMENT || f.is_damaged ||
		    (status = verify_file(&s->verify, &f)) == BK_OK)
			continue;
		if ((status = store_accept_loss(s, status, why)) != BK_OK)
			return (status);
		f.is_damaged = true;
		if (manifest_put(s->manifest, &f) == -1)
			return (store_manifest_error(s, why));
	}
	return (BK_OK);
}

enum bk_status
store_manifest_open(struct store *s, const struct store_config *c,
    char why[STORE_WHY])
{
	struct verify *v = &s->verify;
	enum bk_status status = verify_open(v, &s->manifest);

	/* Sync the manifest and its directory, because the previous process may
	 * have been killed before syncing them. */
	if (s->manifest != NULL &&
	    (manifest_sync(s->manifest) == -1 ||
		disk_sync_dir(s->dirs[0]) == -1))
		return (store_manifest_error(s, why));
	s->has_loss = manifest_limbo(s->manifest);
	s->generation = manifest_generation(s->manifest);
	if (c->lost_dir != NULL && (status == BK_OK || status == BK_EDAMAGE)) {
		(void)snprintf(v->why, sizeof(v->why),
		    "%s: a cookie for this directory is missing", c->lost_dir);
		status = BK_EDAMAGE;
	}
	if (status == BK_OK && s->generation < c->generation) {
		(void)snprintf(v->why, sizeof(v->why),
		    "%s/MANIFEST: the file or its directory was deleted "
		    "or replaced by an older copy (its update counter is "
		    "%" PRIu64 ", but the metadata store recorded "
		    "%" PRIu64 ")",
		    s->dirs[0], s->generation, c->generation);
		status = BK_EDAMAGE;
	}
	if (s->generation < c->generation)
		s->generation = c->generation;
	if (status != BK_OK)
		status = store_accept_loss(s, status, why);
	return (status == BK_OK ? check_segments(s, why) : status);
}

enum bk_status
store_check_position(struct store *s, const struct store_config *c,
    char why[STORE_WHY])
{
	uint64_t position = journal_synced(s->journal);

	if (manifest_generation(s->manifest) != c->generation ||
	    position >= c->position)
		return (BK_OK);
	(void)snprintf(s->verify.why, sizeof(s->verify.why),
	    "%s/MANIFEST: this file and the journal were replaced by an older "
	    "copy (the journal ends at batch %" PRIu64 ", but the metadata "
	    "store recorded %" PRIu64 ")",
	    s->dirs[0], position, c->position);
	return (store_accept_loss(s, BK_EDAMAGE, why));
}

int
store_manifest_prepare(struct store *s)
{
	const char *dir = s->dirs[0];

	if (s->manifest != NULL)
		return (0);
	if (s->has_loss &&
	    disk_rename(dir, FILENAME_MANIFEST,
		FILENAME_MANIFEST FILENAME_BAD) == -1 &&
	    errno != ENOENT)
		return (-1);
	s->manifest = manifest_create(dir, s->has_loss);
	if (s->manifest == NULL && disk_is_full(errno)) {
		space_full(s->space, dir);
		s->manifest = manifest_create(dir, s->has_loss);
	}
	if (s->manifest != NULL)
		return (0);
	if (s->has_loss || !disk_is_full(errno))
		return (-1);
	bk_log(BK_LOG_WARNING,
	    "%s/MANIFEST: no space to create this list of the bookie's "
	    "files; without it, lost files cannot be detected; free some "
	    "space and restart the bookie",
	    dir);
	return (0);
}

int
store_stage_log(struct store *s, const char *dir, uint32_t number,
    uint64_t bytes, bool is_damaged)
{
	struct manifest_file f = {.kind = MANIFEST_LOG,
	    .is_damaged = is_damaged,
	    .number = number,
	    .size = (uint32_t)bytes};

	while (strcmp(s->dirs[f.dir], dir) != 0)
		f.dir++;
	if (entrylog_seed(dir, number, &f.seed) == -1 && !is_damaged)
		return (-1);
	return (manifest_stage(s->manifest, &f));
}

int
store_commit_log(struct store *s, struct index **index, uint64_t bytes)
{
	const char *dir = index_dir(*index);
	uint32_t number = index_low(*index);
	char name[FILENAME_SIZE];
	int error;

	if (store_stage_log(s, dir, number, bytes, false) == 0 &&
	    manifest_sync(s->manifest) == 0)
		return (0);
	error = errno;
	index_unref(*index);
	*index = NULL;
	/* If the disk is full or memory or descriptors ran out, remove the log
	 * and its index. The caller will write them again, possibly in another
	 * directory. */
	filename_index(name, number, number);
	if ((disk_is_full(error) || disk_is_exhausted(error)) &&
	    disk_remove(dir, name) == 0)
		entrylog_drop(dir, number);
	errno = error;
	return (-1);
}

void
store_lock_path(const struct store *s, char *path, size_t size)
{
	(void)snprintf(path, size, "%s/%s", s->dirs[0], FILENAME_LOCK);
}

uint64_t
store_generation(const struct store *s)
{
	return (s->generation);
}

void
store_advance(struct store *s, uint64_t generation)
{
	char why[STORE_WHY];

	if (s->manifest == NULL)
		return;
	if (manifest_set_generation(s->manifest, generation) == 0) {
		s->has_advanced = true;
		s->generation = generation;
		s->generation_position = s->last_position;
		s->events.advanced(s->arg, generation);
	} else if (!disk_is_full(errno)) {
		(void)store_manifest_error(s, why);
		store_failed(s, why);
	}
}
