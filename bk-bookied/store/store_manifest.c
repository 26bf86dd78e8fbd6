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

#include "base/log.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define ADVANCE_EVERY (10 * BK_SECOND)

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
store_manifest_open(struct store *s, uint64_t min_generation,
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
	if (status == BK_OK && s->generation < min_generation) {
		(void)snprintf(v->why, sizeof(v->why),
		    "%s/MANIFEST: the file or its directory was deleted "
		    "or replaced by an older copy (its update counter is "
		    "%" PRIu64 ", but the metadata store recorded "
		    "%" PRIu64 ")",
		    s->dirs[0], s->generation, min_generation);
		status = BK_EDAMAGE;
	}
	if (s->generation < min_generation)
		s->generation = min_generation;
	if (status != BK_OK)
		status = store_accept_loss(s, status, why);
	return (status == BK_OK ? check_segments(s, why) : status);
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

static void
advance_run(struct bk_job *job)
{
	struct store_advance *a = (struct store_advance *)(void *)job;

	a->error = 0;
	if (manifest_set_generation(a->s->manifest, a->s->generation + 1) == -1)
		a->error = errno;
}

static void
advance_done(struct bk_job *job)
{
	struct store_advance *a = (struct store_advance *)(void *)job;
	struct store *s = a->s;
	char why[STORE_WHY];

	a->is_busy = false;
	if (!job->was_run || disk_is_full(a->error))
		return;
	if (a->error != 0) {
		errno = a->error;
		(void)store_manifest_error(s, why);
		store_failed(s, why);
		return;
	}
	s->generation_position = a->position;
	s->events.advanced(s->arg, ++s->generation);
}

/* Set up the job that increments the generation. Return false if there is no
 * manifest or no advanced() callback, in which case the job must not run. */
static bool
advance_init(struct store *s)
{
	s->advance = (struct store_advance){
	    .job = {.run = advance_run, .done = advance_done},
	    .s = s,
	    .position = s->last_position,
	    .began = bk_clock_now(),
	};
	return (s->manifest != NULL && s->events.advanced != NULL);
}

void
store_advance_now(struct store *s)
{
	if (!advance_init(s))
		return;
	advance_run(&s->advance.job);
	s->advance.job.was_run = true;
	advance_done(&s->advance.job);
}

void
store_advance_if_due(struct store *s)
{
	struct store_advance *a = &s->advance;

	if (a->is_busy || s->is_closing ||
	    s->last_position == s->generation_position ||
	    bk_clock_now() - a->began < ADVANCE_EVERY || !advance_init(s))
		return;
	a->position = journal_synced(s->journal);
	a->is_busy = bk_worker_thread_submit(s->writer, &a->job, true) == 0;
}
