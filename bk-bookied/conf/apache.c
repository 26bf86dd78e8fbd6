/* apache.c - recognize Apache BookKeeper's files by name or by magic number. */
#include "bk-bookied/conf/apache.h"

#include "base/file/dir.h"
#include "base/log/log.h"
#include "bk-bookied/conf/paths.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"

#include <fcntl.h>
#include <string.h>
#include <sysexits.h>

static bool
has_log_magic(const char *dir, const char *name)
{
	char path[PATH_MAX], magic[4];
	bool matches;
	int fd;

	if (disk_path(path, dir, name) == -1 ||
	    (fd = disk_open(path, O_RDONLY | O_NONBLOCK, 0)) == -1)
		return (false);
	matches = disk_read(fd, magic, sizeof(magic), 0) == sizeof(magic) &&
	    memcmp(magic, "BKLO", sizeof(magic)) == 0;
	disk_close(fd);
	return (matches);
}

/*
 * Return whether Apache's bookie wrote this file. A generic name such as
 * "ledgers" or "1.log" identifies an Apache file only inside the "current"
 * subdirectory. Elsewhere, a file with such a name may belong to the operator.
 */
static bool
is_apache_file(const char *dir, const char *name, bool in_current)
{
	const char *suffix = name + strspn(name, "0123456789abcdef");
	const char *extension = strrchr(name, '.');
	uint32_t number;

	if (strcmp(name, "lastMark") == 0 || strcmp(name, "lastId") == 0)
		return (true);
	if (strcmp(name, "ledgers") == 0 || strcmp(name, "locations") == 0)
		return (in_current);
	if (strcmp(suffix, ".log") == 0 && !filename_is_log(name, &number))
		return (in_current || has_log_magic(dir, name));
	return (extension != NULL && (in_current || extension == suffix) &&
	    (strcmp(extension, ".txn") == 0 || strcmp(extension, ".idx") == 0));
}

/*
 * If `dir` contains a file written by Apache's bookie, log its name and return
 * EX_CONFIG. An unreadable directory is not an error here, because later code
 * fails to open it and reports that.
 */
static int
check_names(const char *dir, bool in_current)
{
	DIR *d = opendir(dir);
	int status = EX_OK;
	const char *name;

	if (d == NULL)
		return (EX_OK);
	while (status == EX_OK && bk_dir_next(d, &name) == 1) {
		if (!is_apache_file(dir, name, in_current))
			continue;
		bk_log(BK_LOG_ERROR,
		    "%s/%s: written by Apache's bookie, whose files bk-bookied "
		    "cannot read; use empty directories and a new id, and "
		    "follow the migration procedure in bk-operate(7), section "
		    "FROM APACHE'S BOOKIES",
		    dir, name);
		status = EX_CONFIG;
	}
	(void)closedir(d);
	return (status);
}

int
apache_check_dir(const char *dir)
{
	char current[PATH_MAX];
	int status = check_names(dir, false);

	if (status == EX_OK && disk_path(current, dir, "current") == 0)
		status = check_names(current, true);
	return (status);
}

int
apache_check(const struct paths *p)
{
	int status = EX_OK;

	for (size_t i = 0; status == EX_OK && i < p->ndata; i++)
		status = apache_check_dir(p->data[i]);
	for (size_t i = 0; status == EX_OK && i < p->njournal; i++)
		status = apache_check_dir(p->journal[i]);
	return (status);
}
