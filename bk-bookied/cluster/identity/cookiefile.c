/* cookiefile.c - reading and writing DIR/current/VERSION. */
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "base/file/dir.h"
#include "base/xalloc.h"
#include "bk-bookied/conf/paths.h"
#include "bk-bookied/io/filenames.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CURRENT "current"
#define COOKIE_NEW FILENAME_COOKIE ".new"
#define COOKIE_MAX 65536

static bool
ends_with(const char *name, const char *end)
{
	size_t n = strlen(name), m = strlen(end);

	return (n >= m && strcmp(name + n - m, end) == 0);
}

/*
 * Return whether `name` is a data file of Apache BookKeeper's old layout, which
 * had no "current" directory.
 */
static bool
is_old_data(const char *name)
{
	return (strcmp(name, FILENAME_COOKIE) == 0 || ends_with(name, ".txn") ||
	    ends_with(name, ".idx") || ends_with(name, ".log"));
}

static bool
is_current_data(const char *name)
{
	return (strcmp(name, ".") != 0 && strcmp(name, "..") != 0 &&
	    strcmp(name, FILENAME_COOKIE) != 0 &&
	    strcmp(name, COOKIE_NEW) != 0);
}

/*
 * Return 1 if is_data() matches a name in the directory, 0 if it matches none,
 * or -1 on error.
 */
static int
dir_has_data(int at, const char *path, bool (*is_data)(const char *name))
{
	int fd = openat(at, path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	const char *name;
	bool found = false;
	int r = 0;
	DIR *d;

	if (fd == -1)
		return (errno == ENOENT ? 0 : -1);
	if ((d = fdopendir(fd)) == NULL) {
		(void)close(fd);
		return (-1);
	}
	while (!found && (r = bk_dir_next(d, &name)) == 1)
		found = is_data(name);
	(void)closedir(d);
	return (r);
}

/*
 * Append the content of the cookie file to `out`. Return 1 on success, 0 if the
 * file does not exist, or -1 on error.
 */
static int
read_cookie_file(int at, struct bk_buf *out)
{
	int fd = openat(at, CURRENT "/" FILENAME_COOKIE, O_RDONLY | O_CLOEXEC);
	uint8_t *p;
	ssize_t n;

	if (fd == -1)
		return (errno == ENOENT ? 0 : -1);
	do {
		p = xbuf_reserve(out, 4096);
		n = read(fd, p, 4096);
		if (n > 0)
			bk_buf_commit(out, (size_t)n);
	} while (n > 0 && bk_buf_len(out) <= COOKIE_MAX);
	(void)close(fd);
	return (n == -1 ? -1 : 1);
}

static enum bk_status
examine_dir(int at, struct cookiefile *f, struct bk_buf *text)
{
	struct bk_bytes bytes;
	enum bk_status status;
	int exists = read_cookie_file(at, text), old, data;

	if (exists == -1)
		return (BK_ESYS);
	data = dir_has_data(at, CURRENT, is_current_data);
	old = dir_has_data(at, ".", is_old_data);
	if (data == -1 || old == -1)
		return (BK_ESYS);
	f->has_data = data == 1 || old == 1;
	if (exists == 0)
		return (BK_OK);
	bytes = (struct bk_bytes){bk_buf_head(text), bk_buf_len(text)};
	status = bk_cookie_decode(bytes, &f->cookie);
	f->exists = status == BK_OK;
	return (status == BK_ENOMEM || status == BK_OK ? status : BK_ECONFIG);
}

enum bk_status
cookiefile_read(const char *dir, struct cookiefile *f)
{
	int at = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	struct bk_buf text;
	enum bk_status status;

	memset(f, 0, sizeof(*f));
	if (at == -1)
		return (errno == ENOENT ? BK_OK : BK_ESYS);
	bk_buf_init(&text);
	status = examine_dir(at, f, &text);
	bk_buf_fini(&text);
	(void)close(at);
	return (status);
}

void
cookiefile_fini(struct cookiefile *f)
{
	if (f->exists)
		bk_cookie_fini(&f->cookie);
}

static int
write_synced(int at, const char *name, struct bk_bytes text)
{
	int fd =
	    openat(at, name, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	bool written;

	if (fd == -1)
		return (-1);
	written = write(fd, text.data, text.len) == (ssize_t)text.len &&
	    fsync(fd) == 0;
	if (close(fd) == -1 || !written)
		return (-1);
	return (0);
}

static int
write_at(int at, struct bk_bytes text)
{
	int current, r;

	if (mkdirat(at, CURRENT, 0700) == -1 && errno != EEXIST)
		return (-1);
	current = openat(at, CURRENT, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (current == -1)
		return (-1);
	r = write_synced(current, COOKIE_NEW, text);
	if (r == 0)
		r = renameat(current, COOKIE_NEW, current, FILENAME_COOKIE);
	if (r == 0)
		r = fsync(current);
	if (r == 0)
		r = fsync(at);
	(void)close(current);
	return (r);
}

int
cookiefile_write(const char *dir, struct bk_bytes text)
{
	int at, r;

	if (bk_dir_make(dir, NULL) == -1)
		return (-1);
	at = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (at == -1)
		return (-1);
	r = write_at(at, text);
	(void)close(at);
	return (r);
}
