/*
 * inspect.c - lists a bookie's files for --inspect, or prints one file in the
 * way that suits its type.
 */
#include "bk-bookied/offline/inspect.h"

#include "base/log/log.h"
#include "bk-bookied/files/index.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/jobs/verify.h"
#include "bk-bookied/journal/segment.h"

#include <bsd/string.h>
#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

/* Return the type of a file, such as "index" or "journal", judging by its
 * name. */

static const char *
kind_of(const char *name)
{
	uint32_t low, high;
	uint64_t epoch;

	if (filename_is_log(name, &low))
		return ("log");
	if (filename_is_index(name, &low, &high))
		return ("index");
	if (segment_is_name(name, &epoch))
		return ("journal");
	if (strcmp(name, FILENAME_COOKIE) == 0)
		return ("cookie");
	if (strcmp(name, FILENAME_MANIFEST) == 0)
		return ("manifest");
	if (strcmp(name, FILENAME_BALLAST) == 0)
		return ("ballast");
	return ("other");
}

static void
put_file(const struct inspect *i, const char *dir, const char *name)
{
	char path[PATH_MAX];
	struct stat st;

	(void)snprintf(path, sizeof(path), "%s/%s", dir, name);
	/* Skip files that were removed since the directory was read. */
	if (stat(path, &st) == -1 || !S_ISREG(st.st_mode))
		return;
	row_begin(i->row, kind_of(name));
	row_text(i->row, "file", path);
	row_int(i->row, "bytes", (int64_t)st.st_size);
	row_end(i->row);
}

static int
by_name(const struct dirent **a, const struct dirent **b)
{
	return (strcmp((*a)->d_name, (*b)->d_name));
}

static int
list_dir(const struct inspect *i, const char *dir)
{
	struct dirent **names;
	int n = scandir(dir, &names, NULL, by_name);

	if (n == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
		return (errno == ENOENT ? EX_NOINPUT : EX_OSERR);
	}
	for (int k = 0; k < n; k++) {
		if (strcmp(names[k]->d_name, FILENAME_LOCK) != 0)
			put_file(i, dir, names[k]->d_name);
		free(names[k]);
	}
	free(names);
	return (EX_OK);
}

int
inspect_all(const struct inspect *i)
{
	const struct paths *p = i->paths;
	int status = EX_OK, code;

	for (size_t k = 0; k < p->ndata; k++) {
		code = list_dir(i, p->data_current[k]);
		status = code != EX_OK ? code : status;
	}
	for (size_t k = 0; k < p->njournal; k++) {
		if (paths_is_data(p, p->journal[k]))
			continue;
		code = list_dir(i, p->journal_current[k]);
		status = code != EX_OK ? code : status;
	}
	return (status);
}

static int
inspect_text(const char *path)
{
	char buffer[4096];
	FILE *f = fopen(path, "re");
	size_t n;

	if (f == NULL) {
		bk_log(BK_LOG_ERROR, "%s: %s", path, strerror(errno));
		return (EX_NOINPUT);
	}
	while ((n = fread(buffer, 1, sizeof(buffer), f)) > 0)
		(void)fwrite(buffer, 1, n, stdout);
	(void)fclose(f);
	return (EX_OK);
}

static int
inspect_manifest(const struct inspect *i, const char *dir, const char *path)
{
	struct manifest *m = manifest_open(dir);
	struct manifest_file f = {0};
	char name[FILENAME_SIZE];
	int error = errno;

	if (m == NULL) {
		bk_log(BK_LOG_ERROR, "%s: %s", path,
		    error == EBADMSG ? "damaged" : strerror(error));
		return (error == EBADMSG ? 1 : EX_NOINPUT);
	}
	row_begin(i->row, "manifest");
	row_int(i->row, "generation", (int64_t)manifest_generation(m));
	row_end(i->row);
	while (manifest_next(m, &f)) {
		verify_name(&f, name);
		row_begin(i->row, kind_of(name));
		row_text(i->row, "file", name);
		row_int(i->row, "bytes", f.size);
		row_end(i->row);
	}
	manifest_close(m);
	return (EX_OK);
}

int
inspect_file(const struct inspect *i, const char *path)
{
	char dir[PATH_MAX];
	const char *slash = strrchr(path, '/');
	const char *name = slash != NULL ? slash + 1 : path;
	uint32_t low, high;
	uint64_t epoch;

	(void)strlcpy(dir, slash != NULL ? path : ".", sizeof(dir));
	if (slash != NULL && (size_t)(slash - path) < sizeof(dir))
		dir[slash - path] = '\0';
	if (filename_is_log(name, &low))
		return (inspect_log(i, dir, low));
	if (filename_is_index(name, &low, &high))
		return (inspect_index(i, dir, low, high));
	if (segment_is_name(name, &epoch))
		return (inspect_journal(i, dir, epoch));
	/* The pattern journal.* also matches an unfinished segment. It has no
	 * records, unless the bookie has finished and renamed it since. */
	if (segment_is_unfinished_name(name, &epoch))
		return (access(path, F_OK) == 0 ?
			EX_OK :
			inspect_journal(i, dir, epoch));
	if (strcmp(name, FILENAME_COOKIE) == 0)
		return (inspect_text(path));
	if (strcmp(name, FILENAME_MANIFEST) == 0)
		return (inspect_manifest(i, dir, path));
	bk_log(BK_LOG_ERROR,
	    "%s: not the name of an entry log, index, journal, cookie or "
	    "manifest file; use the file's original name",
	    path);
	return (EX_NOINPUT);
}
