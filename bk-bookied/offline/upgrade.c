/*
 * upgrade.c - implements --upgrade. The bookie reads all older file formats
 * directly, so nothing is converted. The command only reports files that are
 * damaged or have a newer format.
 */
#include "bk-bookied/offline/offline.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "bk-bookied/files/entrylog.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/journal/segment.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>

static int
read_manifest(const char *dir)
{
	struct manifest *m = manifest_open(dir);

	if (m == NULL)
		return (-1);
	manifest_close(m);
	return (0);
}

static int
read_index(const char *dir, uint32_t low, uint32_t high)
{
	struct index *ix = index_open(dir, low, high);

	if (ix == NULL)
		return (-1);
	index_unref(ix);
	return (0);
}

static int
check_version(const char *dir, const char *name)
{
	char why[SEGMENT_WHY];
	struct segment *s;
	uint32_t low, high, seed;
	uint64_t epoch;
	int r = 0;

	if (segment_is_name(name, &epoch)) {
		if (segment_open(dir, epoch, &s, why) == BK_OK) {
			segment_free(s);
			return (EX_OK);
		}
		bk_log(BK_LOG_ERROR, "%s", why);
		return (EX_CONFIG);
	}
	if (filename_is_log(name, &low))
		r = entrylog_seed(dir, low, &seed);
	else if (strcmp(name, FILENAME_MANIFEST) == 0)
		r = read_manifest(dir);
	else if (filename_is_index(name, &low, &high))
		r = read_index(dir, low, high);
	if (r == 0)
		return (EX_OK);
	bk_log(BK_LOG_ERROR, "%s/%s: %s", dir, name,
	    errno == ENOTSUP     ? "written by a newer version" :
		errno == EBADMSG ? "damaged" :
				   strerror(errno));
	return (errno == ENOTSUP ? EX_CONFIG : 1);
}

static int
check_versions(const char *dir)
{
	int status = EX_OK, code, r = -1;
	DIR *d = opendir(dir);
	const char *name;

	while (d != NULL && (r = bk_dir_next(d, &name)) == 1) {
		code = check_version(dir, name);
		status = code > status ? code : status;
	}
	if (r == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
		status = EX_NOINPUT;
	}
	if (d != NULL)
		(void)closedir(d);
	return (status);
}

int
upgrade_run(const struct paths *p)
{
	int status = EX_OK, code;

	for (size_t i = 0; i < p->ndata + p->njournal; i++) {
		code = check_versions(paths_current(p, i));
		status = code > status ? code : status;
	}
	return (status);
}
