/* unacked.c - the file of what was not stored. */
#include "tool/unacked.h"

#include "base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct bk_unacked {
	const char *path;
	const struct bk_framing_spec *framing;
	int fd;
	bool regular;
	bool written;
	int error;               /* errno of the first failure */
	size_t source;           /* the source that was written last */
	char tail[BK_DELIM_MAX]; /* the last bytes of that source */
	size_t tail_len;         /* at most the length of the delimiter */
};

static int
open_file(const char *path)
{
	return (open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0666));
}

static bool
is_input(const char *path, const struct bk_input_spec *input)
{
	struct stat st;

	if (stat(path, &st) == -1 || !bk_input_reads(input, &st))
		return (false);
	bk_log(BK_LOG_ERROR, "%s: is read, and cannot take the rest", path);
	return (true);
}

struct bk_unacked *
bk_unacked_open(const char *path, const struct bk_input_spec *input)
{
	struct bk_unacked *u;
	struct stat st;

	if (is_input(path, input))
		return (NULL);
	if ((u = calloc(1, sizeof(*u))) == NULL ||
	    (u->fd = open_file(path)) == -1) {
		bk_log(BK_LOG_ERROR, "%s: %s", path, strerror(errno));
		free(u);
		return (NULL);
	}
	u->path = path;
	u->framing = &input->framing;
	u->regular = fstat(u->fd, &st) == 0 && S_ISREG(st.st_mode);
	/* The open may have created an input file that was missing. */
	if (!is_input(path, input))
		return (u);
	(void)bk_unacked_close(u);
	return (NULL);
}

static void
write_all(struct bk_unacked *u, const void *data, size_t len)
{
	/* The file may have been moved or deleted during a long run. */
	if (!u->written && u->regular) {
		(void)close(u->fd);
		if ((u->fd = open_file(u->path)) == -1)
			u->error = errno;
	}
	u->written = true;
	for (size_t done = 0; u->error == 0 && done < len;) {
		ssize_t n = write(u->fd, (const char *)data + done, len - done);

		if (n >= 0)
			done += (size_t)n;
		else if (errno != EINTR)
			u->error = errno;
	}
}

/* Keep an unterminated last line apart from the next source's first line. */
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
		if (u->framing->how == BK_FRAME_DELIM)
			separate_sources(u, source, bytes);
		write_all(u, bytes.data, bytes.len);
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

int
bk_unacked_close(struct bk_unacked *u)
{
	int error;

	if (u == NULL)
		return (0);
	error = u->error;
	if (error == 0 && u->written && u->regular && fsync(u->fd) == -1)
		error = errno;
	if (u->fd != -1 && close(u->fd) == -1 && error == 0)
		error = errno;
	if (error != 0)
		bk_log(BK_LOG_ERROR,
		    "%s: cannot save the unacknowledged input: %s; "
		    "resend it from its source",
		    u->path, strerror(error));
	free(u);
	return (error == 0 ? 0 : -1);
}
