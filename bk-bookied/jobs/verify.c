/* verify.c - detect files that are missing, truncated or replaced. */
#include "bk-bookied/jobs/verify.h"

#include "base/file/dir.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/journal/replay.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

static enum bk_status
damage(struct verify *v, const char *dir, const char *name, const char *problem)
{
	(void)snprintf(v->why, sizeof(v->why), "%.256s/%s: %s", dir, name,
	    problem);
	return (BK_EDAMAGE);
}

static enum bk_status
mismatch(struct verify *v, const char *dir, const char *name,
    const char *problem)
{
	(void)snprintf(v->why, sizeof(v->why),
	    "%.256s/%s: %s (according to %.256s/MANIFEST)", dir, name, problem,
	    v->data[0]);
	return (BK_EDAMAGE);
}

static enum bk_status
read_failed(struct verify *v, const char *dir, const char *name)
{
	int error = errno;

	(void)damage(v, dir, name,
	    error == EBADMSG     ? "the file is corrupt or truncated" :
		error == ENOTSUP ? "written by a newer version" :
				   strerror(error));
	if (error == EBADMSG || error == EIO)
		return (BK_EDAMAGE);
	return (error == ENOTSUP ? BK_ECONFIG : BK_ESYS);
}

/* Report a missing manifest as damage if a journal segment in `dir` shows that
 * a manifest existed. Only a bookie with a manifest writes segments of version
 * SEGMENT_VERSION_LISTED or later. */
static enum bk_status
check_unlisted(struct verify *v, const char *dir)
{
	enum bk_status status = BK_OK;
	DIR *d = opendir(dir);
	struct segment *s;
	const char *name;
	uint64_t epoch;
	int r = -1;

	while (
	    d != NULL && status == BK_OK && (r = bk_dir_next(d, &name)) == 1) {
		if (!segment_is_name(name, &epoch) ||
		    (status = segment_open(dir, epoch, &s, v->why)) != BK_OK)
			continue;
		if (s->version >= SEGMENT_VERSION_LISTED)
			status = damage(v, v->data[0], FILENAME_MANIFEST,
			    "the file is missing");
		segment_free(s);
	}
	if (r == -1)
		status = read_failed(v, dir, "");
	if (d != NULL)
		(void)closedir(d);
	return (status);
}

enum bk_status
verify_open(struct verify *v, struct manifest **m)
{
	enum bk_status status = BK_OK;

	*m = manifest_open(v->data[0]);
	if (*m != NULL)
		return (BK_OK);
	if (errno != ENOENT)
		return (read_failed(v, v->data[0], FILENAME_MANIFEST));
	for (size_t i = 0; status == BK_OK && i < v->njournal; i++)
		status = check_unlisted(v, v->journal[i]);
	return (status);
}

static enum bk_status
check_segment(struct verify *v, const struct manifest_file *f, const char *dir,
    const char *name)
{
	struct batch_info batch;
	const uint8_t *bytes;
	struct segment *s;
	struct window w;
	enum bk_status status = segment_open(dir, f->number, &s, v->why);

	if (status != BK_OK)
		return (status);
	if (s->state != SEGMENT_USED ||
	    (f->seed != 0 && f->seed != segment_fingerprint(s))) {
		status = mismatch(v, dir, name,
		    "the header is corrupt or belongs to another file");
	} else if (f->last_batch != 0 && window_init(&w, BATCH_MAX) == -1) {
		status = read_failed(v, dir, name);
	} else if (f->last_batch != 0) {
		window_open(&w, s->fd, s->size);
		if (replay_read_batch(&w, s, f->last_batch, &bytes, &batch) !=
		    BATCH_VALID)
			status = mismatch(v, dir, name,
			    "the last synced batch is missing, so the file is "
			    "corrupt or an older copy");
		window_fini(&w);
	}
	segment_free(s);
	return (status);
}

static enum bk_status
check_content(struct verify *v, const struct manifest_file *f, const char *dir,
    const char *name, int fd)
{
	char problem[80];
	struct stat st;
	uint32_t seed;

	if (fstat(fd, &st) == -1)
		return (read_failed(v, dir, name));
	if (st.st_size < (off_t)f->size) {
		(void)snprintf(problem, sizeof(problem),
		    "the file has only %" PRId64 " of %" PRIu32 " bytes",
		    (int64_t)st.st_size, f->size);
		return (mismatch(v, dir, name, problem));
	}
	if (f->kind == MANIFEST_SEGMENT)
		return (check_segment(v, f, dir, name));
	if (entrylog_read_header(fd, (uint32_t)f->number, &seed) == -1)
		return (read_failed(v, dir, name));
	if (seed != f->seed && !f->is_damaged)
		return (mismatch(v, dir, name,
		    "the header is corrupt or belongs to another file"));
	return (BK_OK);
}

void
verify_name(const struct manifest_file *f, char name[FILENAME_SIZE])
{
	if (f->kind == MANIFEST_LOG)
		filename_log(name, (uint32_t)f->number);
	else
		segment_name(f->number, name);
}

const char *
verify_dir(const struct verify *v, const struct manifest_file *f)
{
	return (f->kind == MANIFEST_LOG ? v->data[f->dir % v->ndata] :
					  v->journal[f->dir % v->njournal]);
}

/* Search all data directories for a log, and all journal directories for a
 * segment, because the operator may have moved the file. */
enum bk_status
verify_file(struct verify *v, const struct manifest_file *f)
{
	size_t ndirs = f->kind == MANIFEST_LOG ? v->ndata : v->njournal;
	char path[PATH_MAX], name[FILENAME_SIZE];
	struct manifest_file moved = *f;
	enum bk_status status;
	int fd;

	verify_name(f, name);
	for (size_t i = 0; i < ndirs; i++, moved.dir++) {
		const char *dir = verify_dir(v, &moved);

		if (disk_path(path, dir, name) == 0 &&
		    (fd = disk_open(path, O_RDONLY, 0)) != -1) {
			status = check_content(v, f, dir, name, fd);
			disk_close(fd);
			return (status);
		}
		if (errno != ENOENT)
			return (read_failed(v, dir, name));
	}
	return (mismatch(v, verify_dir(v, f), name, "the file is missing"));
}
