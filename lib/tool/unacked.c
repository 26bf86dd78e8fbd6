/*
 * unacked.c - writes the --unacked file.
 *
 * The old content of the file may be the only copy of an earlier run's input. It
 * is therefore renamed, or else appended to, but never overwritten.
 */
#include "tool/unacked.h"

#include "base/file/dir.h"
#include "base/log/log.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct bk_unacked {
	const char *path;
	const struct bk_framing_spec *framing;
	int fd;
	/* If not NULL, this temporary file collects the input until it is appended
	 * to `fd`. The file of `fd` may be feeding the input pipe, as in "cat LINK |
	 * bk-add --unacked LINK", and would otherwise grow without end. */
	FILE *spool;
	bool reads_pipe;
	bool has_begun; /* True once the old content has been dealt with. */
	bool regular;
	bool written;
	int error; /* errno of the first failure */
	/* Index of the input file whose data was written last. */
	size_t source;
	/* The last bytes written. If they are not a delimiter, a delimiter is
	 * inserted before the data of the next input file. */
	char tail[BK_DELIM_MAX];
	size_t tail_len; /* Bytes in `tail`, at most the delimiter's length. */
};

/* Return standard output or standard error if it is the regular file `path`, or
 * else -1. */
static int
standard_stream(const char *path)
{
	struct stat st, stream;

	if (stat(path, &st) == -1 || !S_ISREG(st.st_mode))
		return (-1);
	for (int fd = STDERR_FILENO; fd >= STDOUT_FILENO; fd--)
		if (fstat(fd, &stream) == 0 && stream.st_dev == st.st_dev &&
		    stream.st_ino == st.st_ino)
			return (fd);
	return (-1);
}

/* A standard stream must share its file offset, or its later output would
 * overwrite the entries. */
static int
open_file(const char *path)
{
	int stream = standard_stream(path);

	if (stream != -1 && lseek(stream, 0, SEEK_END) != -1)
		return (fcntl(stream, F_DUPFD_CLOEXEC, 0));
	return (open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
}

/* Like rename(), but fail with EEXIST if `to` exists. */
static int
rename_to_new(const char *from, const char *to)
{
	int fd = open(to, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600), error;

	if (fd == -1)
		return (-1);
	(void)close(fd);
	if (rename(from, to) == 0)
		return (0);
	error = errno;
	(void)unlink(to);
	errno = error;
	return (-1);
}

/* If `path` is a non-empty regular file, rename it to the first free PATH.N. */
static void
set_aside(const char *path)
{
	char name[PATH_MAX + 16];
	struct stat st;
	unsigned n = 0;
	int result;

	if (lstat(path, &st) == -1 || !S_ISREG(st.st_mode) || st.st_size == 0)
		return;
	do
		(void)snprintf(name, sizeof(name), "%s.%u", path, ++n);
	while ((result = rename_to_new(path, name)) == -1 && errno == EEXIST);
	if (result == 0)
		bk_log(BK_LOG_WARNING,
		    "%s: renamed to %s, because it holds input that an earlier "
		    "run did not store; resend that file unless you have already done so, and then remove it",
		    path, name);
	else
		bk_log(BK_LOG_WARNING,
		    "%s: holds input that an earlier run did not store, and "
		    "cannot be renamed: %s; appending to it",
		    path, strerror(errno));
}

/* Resolve the path anew, because another run may have filled or renamed the
 * file. If that fails, the file that is already open remains in use. */
static void
reopen(struct bk_unacked *u)
{
	int fd;

	u->has_begun = true;
	if (!u->regular)
		return;
	set_aside(u->path);
	if ((fd = open_file(u->path)) == -1)
		return;
	(void)close(u->fd);
	u->fd = fd;
}

/* A script may otherwise take the earlier entries of a linked file for this run's. */
static void
warn_if_linked(const char *path)
{
	struct stat st;

	if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode) &&
	    stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0 &&
	    standard_stream(path) == -1)
		bk_log(BK_LOG_WARNING,
		    "%s: holds input that an earlier run did not store, and is a "
		    "symbolic link; appending to it",
		    path);
}

static bool
is_input(const char *path, const struct bk_input_spec *input)
{
	struct stat st;

	if (stat(path, &st) == -1 || !bk_input_reads(input, &st))
		return (false);
	bk_log(BK_LOG_ERROR,
	    "%s: the --unacked file must not also be an input file", path);
	return (true);
}

struct bk_unacked *
bk_unacked_open(const char *path, const struct bk_input_spec *input)
{
	bool reads_pipe = bk_input_has_pipe(input);
	struct bk_unacked *u;
	struct stat st;

	if (is_input(path, input))
		return (NULL);
	warn_if_linked(path);
	if (!reads_pipe)
		set_aside(path);
	if ((u = calloc(1, sizeof(*u))) == NULL ||
	    (u->fd = open_file(path)) == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", path, strerror(errno));
		free(u);
		return (NULL);
	}
	u->path = path;
	u->framing = &input->framing;
	u->regular = fstat(u->fd, &st) == 0 && S_ISREG(st.st_mode);
	u->reads_pipe = reads_pipe;
	u->has_begun = !reads_pipe;
	/* Check again that the --unacked file is not also an input file. The
	 * earlier check could not detect this if the file did not exist until
	 * it was created above. */
	if (!is_input(path, input))
		return (u);
	(void)bk_unacked_close(u);
	return (NULL);
}

void
bk_unacked_begin(struct bk_unacked *u)
{
	if (!u->has_begun)
		reopen(u);
}

/* Return how many bytes were written. If that is less than `len`, errno is set. */
static size_t
write_fully(int fd, const void *data, size_t len)
{
	size_t done = 0;

	while (done < len) {
		ssize_t n = write(fd, (const char *)data + done, len - done);

		if (n >= 0)
			done += (size_t)n;
		else if (errno != EINTR)
			break;
	}
	return (done);
}

void
bk_unacked_publish(struct bk_unacked *u)
{
	char block[BUFSIZ];
	off_t offset = 0;
	ssize_t n;

	if (u->spool == NULL)
		return;
	while (
	    (n = pread(fileno(u->spool), block, sizeof(block), offset)) > 0 &&
	    write_fully(u->fd, block, (size_t)n) == (size_t)n)
		offset += n;
	if (n != 0)
		u->error = errno;
	(void)fclose(u->spool);
	u->spool = NULL;
}

static void
write_all(struct bk_unacked *u, const void *data, size_t len)
{
	size_t done = 0;

	if (u->spool != NULL &&
	    (done = write_fully(fileno(u->spool), data, len)) < len)
		bk_unacked_publish(u);
	if (u->error == 0 &&
	    write_fully(u->fd, (const char *)data + done, len - done) <
		len - done)
		u->error = errno;
}

/* Return whether the file, which has `size` bytes, ends inside a line. */
static bool
lacks_delimiter(const struct bk_unacked *u, off_t size)
{
	size_t n = u->framing->delim_len;
	char tail[BK_DELIM_MAX];
	bool lacks;
	int fd;

	if (u->framing->how != BK_FRAME_DELIM ||
	    (fd = open(u->path, O_RDONLY | O_CLOEXEC)) == -1)
		return (false);
	lacks = pread(fd, tail, n, size - (off_t)n) != (ssize_t)n ||
	    memcmp(tail, u->framing->delim, n) != 0;
	(void)close(fd);
	return (lacks);
}

static void
begin_writing(struct bk_unacked *u)
{
	struct stat st;

	reopen(u);
	if (!u->regular || fstat(u->fd, &st) == -1 || st.st_size == 0)
		return;
	if (u->reads_pipe && standard_stream(u->path) == -1)
		u->spool = tmpfile();
	if (lacks_delimiter(u, st.st_size))
		write_all(u, u->framing->delim, u->framing->delim_len);
}

/* When the data switches to another input file, write a delimiter if the
 * previous file did not end with one. Two lines would otherwise be joined. */
static void
separate_sources(struct bk_unacked *u, size_t source, struct bk_bytes bytes)
{
	size_t n = u->framing->delim_len;

	if (u->written && source != u->source) {
		if (u->tail_len < n ||
		    memcmp(u->tail, u->framing->delim, n) != 0)
			write_all(u, u->framing->delim, n);
		u->tail_len = 0;
	}
	u->source = source;
	for (size_t i = bytes.len > n ? bytes.len - n : 0; i < bytes.len; i++) {
		if (u->tail_len == n)
			memmove(u->tail, u->tail + 1, --u->tail_len);
		u->tail[u->tail_len++] = (char)bytes.data[i];
	}
}

int
bk_unacked_put(struct bk_unacked *u, size_t source, struct bk_bytes bytes)
{
	if (bytes.len > 0) {
		if (!u->written)
			begin_writing(u);
		if (u->framing->how == BK_FRAME_DELIM)
			separate_sources(u, source, bytes);
		write_all(u, bytes.data, bytes.len);
		u->written = true;
	}
	return (u->error == 0 ? 0 : -1);
}

void
bk_unacked_put_item(struct bk_unacked *u, size_t source,
    struct bk_bytes payload, bool ended)
{
	struct bk_buf b;

	bk_buf_init(&b);
	if (bk_frame_put(u->framing, payload, ended, &b) == -1)
		u->error = ENOMEM;
	else
		(void)bk_unacked_put(u, source, bk_buf_content(&b));
	bk_buf_fini(&b);
}

/* Errors are ignored, because a directory without read permission cannot be synced. */
static void
sync_name(const char *path)
{
	char target[PATH_MAX];

	if (realpath(path, target) != NULL)
		(void)bk_dir_sync_parent(target);
}

int
bk_unacked_close(struct bk_unacked *u)
{
	int error;

	if (u == NULL)
		return (0);
	bk_unacked_begin(u);
	bk_unacked_publish(u);
	if (u->written && u->regular && fsync(u->fd) == -1 && u->error == 0)
		u->error = errno;
	/* This run may have created the file. */
	if (u->written && u->regular)
		sync_name(u->path);
	if (close(u->fd) == -1 && u->written && u->error == 0)
		u->error = errno;
	if ((error = u->error) != 0)
		bk_log(BK_LOG_ERROR,
		    "%s: cannot save the unacknowledged input: %s; "
		    "resend it from its source",
		    u->path, strerror(error));
	free(u);
	return (error == 0 ? 0 : -1);
}
