/*
 * input.c - reads the input files in order and splits each into entries or
 * messages.
 */
#include "tool/input.h"

#include "base/file/access_error.h"
#include "base/log/log.h"
#include "format/split/file_magic.h"
#include "tool/pipe_readers.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <sysexits.h>
#include <unistd.h>

struct bk_input {
	const struct bk_input_spec *spec;
	struct bk_loop *loop;
	void (*ready)(void *arg);
	void *arg;
	/* See bk_input_ask_first(). The function may be NULL. */
	bool (*may_read)(void *arg);
	void *may_read_arg;
	size_t source;
	size_t nsources;
	int fd; /* Descriptor of the current input file, or -1. */
	struct bk_splitter *splitter;
	struct bk_fd *watch; /* NULL if the source cannot be polled. */
	/* Schedules the reads of a file that cannot be polled. */
	struct bk_timer *timer;
	struct bk_timer *idle; /* Ends a record when no more lines come. */
	/* Line or frame number of the last entry or message returned. */
	uint64_t number;
	/* Total size of the input in bytes (0 if unknown), and the number of
	 * bytes read so far. */
	uint64_t size, nread;
	bool eof;      /* The current input file has ended. */
	bool has_data; /* The current input file has yielded data. */
	bool stopping, aborted;
	int exit;
};

static void on_readable(void *arg, int fd, int what);
static void read_and_notify(void *arg);
static void on_idle(void *arg);

struct bk_input *
bk_input_new(const struct bk_input_spec *spec)
{
	struct bk_input *in = calloc(1, sizeof(*in));

	if (in == NULL)
		return (NULL);
	in->spec = spec;
	in->fd = -1;
	in->nsources = spec->nfiles > 0 ? spec->nfiles : 1;
	return (in);
}

static void
close_source(struct bk_input *in)
{
	bk_fd_free(in->watch);
	in->watch = NULL;
	if (in->fd > STDIN_FILENO)
		(void)close(in->fd);
	in->fd = -1;
	bk_splitter_free(in->splitter);
	in->splitter = NULL;
	in->eof = false;
	in->number = 0;
}

void
bk_input_free(struct bk_input *in)
{
	if (in == NULL)
		return;
	close_source(in);
	bk_timer_free(in->timer);
	bk_timer_free(in->idle);
	free(in);
}

static const char *
source_file(const struct bk_input_spec *spec, size_t source)
{
	return (spec->nfiles > 0 ? spec->files[source] : "-");
}

static int
stat_source(const char *file, struct stat *st)
{
	return (
	    strcmp(file, "-") == 0 ? fstat(STDIN_FILENO, st) : stat(file, st));
}

/* Return the number of unread bytes of a regular file, or -1 for any other
 * source. */
static off_t
size_of(const char *file)
{
	struct stat st;
	off_t at = 0;

	if (stat_source(file, &st) == -1 ||
	    (strcmp(file, "-") == 0 &&
		(at = lseek(STDIN_FILENO, 0, SEEK_CUR)) == -1))
		return (-1);
	return (S_ISREG(st.st_mode) && st.st_size >= at ? st.st_size - at : -1);
}

bool
bk_input_reads(const struct bk_input_spec *spec, const struct stat *file)
{
	struct stat st;
	size_t i = 0;

	if (spec->message != NULL ||
	    !(S_ISREG(file->st_mode) || S_ISFIFO(file->st_mode)))
		return (false);
	do {
		if (stat_source(source_file(spec, i), &st) == 0 &&
		    st.st_dev == file->st_dev && st.st_ino == file->st_ino)
			return (true);
	} while (++i < spec->nfiles);
	return (false);
}

bool
bk_input_has_pipe(const struct bk_input_spec *spec)
{
	struct stat st;
	size_t i = 0;

	if (spec->message != NULL)
		return (false);
	do {
		if (stat_source(source_file(spec, i), &st) == 0 &&
		    (S_ISFIFO(st.st_mode) || S_ISSOCK(st.st_mode)))
			return (true);
	} while (++i < spec->nfiles);
	return (false);
}

int
bk_input_check(const struct bk_input_spec *spec)
{
	for (size_t i = 0; i < spec->nfiles; i++) {
		const char *file = spec->files[i];
		struct stat st;

		if (strcmp(file, "-") == 0)
			continue;
		if (stat(file, &st) == 0 && eaccess(file, R_OK) == 0) {
			if (!S_ISDIR(st.st_mode))
				continue;
			errno = EISDIR;
		}
		bk_log(BK_LOG_ERROR, "%s: %s", file,
		    bk_access_error(file, errno));
		return (errno == EISDIR ? EX_IOERR : EX_NOINPUT);
	}
	return (0);
}

static void
find_size(struct bk_input *in)
{
	const struct bk_input_spec *spec = in->spec;
	off_t size;

	for (size_t i = 0; spec->message == NULL && i < in->nsources; i++) {
		size = size_of(source_file(spec, i));
		if (size == -1) {
			in->size = 0;
			return;
		}
		in->size += (uint64_t)size;
	}
}

int
bk_input_start(struct bk_input *in, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg)
{
	in->loop = loop;
	in->ready = ready;
	in->arg = arg;
	find_size(in);
	in->timer = bk_timer_new(loop, read_and_notify, in);
	in->idle = bk_timer_new(loop, on_idle, in);
	return (in->timer == NULL || in->idle == NULL ? -1 : 0);
}

void
bk_input_ask_first(struct bk_input *in, bool (*may_read)(void *arg), void *arg)
{
	in->may_read = may_read;
	in->may_read_arg = arg;
}

static const char *
source_name(const struct bk_input *in, size_t source)
{
	if (in->spec->nfiles == 0 || strcmp(in->spec->files[source], "-") == 0)
		return ("standard input");
	return (in->spec->files[source]);
}

static enum bk_input_result
fail(struct bk_input *in, int status)
{
	in->exit = status;
	in->aborted = true;
	return (BK_INPUT_BAD);
}

static enum bk_input_result
fail_errno(struct bk_input *in, int status)
{
	if (errno == ENOMEM)
		status = EX_OSERR;
	bk_log(BK_LOG_ERROR, "%s: %s", source_name(in, in->source),
	    bk_access_error(source_name(in, in->source), errno));
	return (fail(in, status));
}

/* Use the text of the -m option as the whole input. */
static int
load_message(struct bk_input *in)
{
	const char *text = in->spec->message;
	size_t left = strlen(text), space;

	while (left > 0) {
		uint8_t *to = bk_splitter_reserve(in->splitter, &space);

		if (to == NULL)
			return (-1);
		if (space > left)
			space = left;
		memcpy(to, text, space);
		bk_splitter_commit(in->splitter, space);
		text += space;
		left -= space;
	}
	in->eof = true;
	bk_splitter_eof(in->splitter);
	return (0);
}

/* Open a file, or return standard input for "-". O_NONBLOCK keeps open() from
 * blocking on a FIFO that has no writer yet. The event loop waits for the
 * writer instead, so that signals are still handled. */
static int
open_file(const char *path)
{
	int fd;

	if (strcmp(path, "-") == 0)
		return (STDIN_FILENO);
	fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	if (fd != -1)
		(void)fcntl(fd, F_SETFL, 0); /* cannot fail */
	return (fd);
}

/* Open the current input file. Returns 0, or an exit status with errno set. */
static int
open_source(struct bk_input *in)
{
	struct bk_framing_spec framing = in->spec->framing;
	struct stat st;

	in->has_data = false;
	framing.input_name = source_name(in, in->source);
	in->splitter = bk_splitter_new(&framing);
	if (in->splitter == NULL)
		return (EX_OSERR);
	if (in->spec->message != NULL)
		return (load_message(in) == -1 ? EX_OSERR : 0);
	if ((in->fd = open_file(source_file(in->spec, in->source))) == -1)
		return (EX_NOINPUT);
	if (in->spec->framing.line_time && fstat(in->fd, &st) == 0)
		bk_splitter_begin_file(in->splitter,
		    S_ISREG(st.st_mode) ? (int64_t)st.st_mtime * 1000 : 0);
	if (in->loop == NULL)
		return (0);
	/* A regular file cannot be polled (EPERM), so a timer drives its
	 * reads. */
	in->watch = bk_fd_new(in->loop, in->fd, BK_READABLE, on_readable, in);
	if (in->watch != NULL)
		bk_fd_want(in->watch, 0);
	else if (errno != EPERM)
		return (EX_OSERR);
	return (0);
}

/* Return how many bytes to read, at most `space`. After bk_input_stop(), read
 * no further than the end of the current entry or message. */
static size_t
limit(const struct bk_input *in, size_t space)
{
	size_t needs = bk_splitter_needs(in->splitter);

	return (in->stopping && needs < space ? needs : space);
}

static void
warn_if_compressed(const struct bk_input *in, struct bk_bytes start)
{
	const char *format = bk_file_compression(start);
	const char *file = source_file(in->spec, in->source);

	if (format != NULL && in->spec->framing.how == BK_FRAME_DELIM)
		bk_log(BK_LOG_WARNING,
		    "%s: splitting compressed data (%s) into lines; decompress it first, or use --raw",
		    strcmp(file, "-") == 0 ? "standard input" : file, format);
}

static int
read_some(struct bk_input *in)
{
	size_t space;
	uint8_t *to = bk_splitter_reserve(in->splitter, &space);
	ssize_t n = to == NULL ? -1 : read(in->fd, to, limit(in, space));

	if (n == -1 && (errno == EINTR || errno == EAGAIN))
		return (0);
	if (n == -1)
		return (-1);
	if (!in->has_data)
		warn_if_compressed(in, (struct bk_bytes){to, (size_t)n});
	in->has_data = true;
	bk_splitter_commit(in->splitter, (size_t)n);
	in->nread += (size_t)n;
	if (n == 0) {
		in->eof = true;
		bk_splitter_eof(in->splitter);
	}
	return (0);
}

static void
read_and_notify(void *arg)
{
	struct bk_input *in = arg;

	/* Do not call read() with a size of 0, because its result would look
	 * like the end of the input. */
	if (in->aborted || in->splitter == NULL || limit(in, 1) == 0)
		return;
	if (read_some(in) == -1) {
		(void)fail_errno(in, EX_IOERR);
		in->eof = true; /* Stop reading this input file. */
	}
	in->ready(in->arg);
}

/* Return whether the first data of a pipe or socket must stay unread for now. */
static bool
is_withheld(const struct bk_input *in)
{
	int bytes;

	return (in->may_read != NULL && !in->has_data && !isatty(in->fd) &&
	    ioctl(in->fd, FIONREAD, &bytes) == 0 && bytes > 0 &&
	    !in->may_read(in->may_read_arg));
}

static void
on_readable(void *arg, int fd, int what)
{
	struct bk_input *in = arg;

	(void)fd;
	(void)what;
	bk_fd_want(in->watch, 0);
	bk_timer_stop(in->idle);
	if (!is_withheld(in))
		read_and_notify(in);
}

static bool
is_readable(const struct bk_input *in)
{
	return (poll(&(struct pollfd){in->fd, POLLIN, 0}, 1, 0) == 1);
}

static void
on_idle(void *arg)
{
	struct bk_input *in = arg;

	if (in->watch == NULL || is_readable(in) ||
	    !bk_splitter_flush(in->splitter))
		return;
	/* A read would move the record while the caller still needs it. */
	bk_fd_want(in->watch, 0);
	in->ready(in->arg);
}

static void
wait_for_more(struct bk_input *in)
{
	const struct bk_framing_spec *f = &in->spec->framing;
	int64_t due, now;

	if (in->watch == NULL) {
		bk_timer_set(in->timer, 0);
		return;
	}
	bk_fd_want(in->watch, BK_READABLE);
	if ((!f->line_time && !f->multiline) || is_readable(in) ||
	    (due = bk_splitter_idle(in->splitter)) == BK_FOREVER)
		return;
	now = bk_clock_now();
	bk_timer_set(in->idle, due > now ? due - now : 0);
}

/* Log an error for an oversized or truncated entry or message, and stop
 * reading. */
static enum bk_input_result
refuse(struct bk_input *in, enum bk_status status, uint64_t number)
{
	const char *position = bk_input_position(in, in->source, number);

	if (status == BK_ETOOBIG)
		bk_log(BK_LOG_ERROR, "%s: exceeds the size limit of %zu bytes",
		    position, in->spec->framing.max);
	else
		bk_log(BK_LOG_ERROR,
		    "%s: truncated: the input ends in the middle of the "
		    "frame",
		    position);
	return (fail(in, EX_DATAERR));
}

static enum bk_input_result
next_source(struct bk_input *in)
{
	int status;

	if (in->splitter != NULL) {
		close_source(in);
		in->source++;
	}
	if (in->source == in->nsources || in->stopping)
		return (BK_INPUT_END);
	status = open_source(in);
	if (status == 0)
		return (BK_INPUT_WAIT);
	(void)fail_errno(in, status);
	close_source(in);
	in->source++;
	return (BK_INPUT_BAD);
}

static bool
is_blank(struct bk_bytes text)
{
	for (size_t i = 0; i < text.len; i++)
		if (!isspace(text.data[i]))
			return (false);
	return (true);
}

enum bk_input_result
bk_input_next(struct bk_input *in, struct bk_input_item *item)
{
	enum bk_input_result result;
	enum bk_status status;

	while (!in->aborted && in->source < in->nsources) {
		status = in->splitter == NULL ?
		    BK_ENOENTRY :
		    bk_splitter_next(in->splitter, &item->cut);
		if (status == BK_OK) {
			item->source = in->source;
			item->splitter = in->splitter;
			in->number = item->cut.number + item->cut.more_lines;
			if (in->spec->skips_blank &&
			    is_blank(item->cut.payload))
				continue;
			return (BK_INPUT_ITEM);
		}
		if (status != BK_ENOENTRY)
			return (refuse(in, status, item->cut.number));
		if (in->splitter != NULL && !in->eof) {
			if (in->stopping &&
			    bk_splitter_needs(in->splitter) == 0) {
				if (bk_splitter_flush(in->splitter))
					continue;
				return (BK_INPUT_END);
			}
			wait_for_more(in);
			return (BK_INPUT_WAIT);
		}
		result = next_source(in);
		if (result != BK_INPUT_WAIT)
			return (result);
	}
	return (in->exit != 0 ? BK_INPUT_BAD : BK_INPUT_END);
}

void
bk_input_count(struct bk_input *in, size_t n)
{
	in->number += n;
}

uint64_t
bk_input_size(const struct bk_input *in)
{
	return (in->size);
}

uint64_t
bk_input_read(const struct bk_input *in)
{
	return (in->nread);
}

int
bk_input_exit(const struct bk_input *in)
{
	return (in->exit);
}

void
bk_input_stop(struct bk_input *in)
{
	in->stopping = true;
}

void
bk_input_abort(struct bk_input *in)
{
	in->aborted = true;
	bk_fd_free(in->watch);
	in->watch = NULL;
}

const char *
bk_input_position(const struct bk_input *in, size_t source, uint64_t number)
{
	static const char *const words[] = {
	    [BK_FRAME_DELIM] = "line",
	    [BK_FRAME_LENGTH] = "frame",
	    [BK_FRAME_RAW] = "chunk",
	};
	static char text[512];
	const char *word = words[in->spec->framing.how];

	if (word == NULL)
		word = in->spec->item;
	if (in->spec->nfiles == 0)
		(void)snprintf(text, sizeof(text), "%s %llu", word,
		    (unsigned long long)number);
	else
		(void)snprintf(text, sizeof(text), "%.400s: %s %llu",
		    source_name(in, source), word, (unsigned long long)number);
	return (text);
}

/* Functions for the input that is still unread at the end of a run. */

static bool
is_stream(const struct stat *st)
{
	return (S_ISFIFO(st->st_mode) || S_ISSOCK(st->st_mode) ||
	    S_ISCHR(st->st_mode));
}

static bool
is_stdin(const struct stat *st)
{
	struct stat in;

	return (fstat(STDIN_FILENO, &in) == 0 && in.st_dev == st->st_dev &&
	    in.st_ino == st->st_ino);
}

/* Return whether the pipe `file` may hold input that would be lost when this
 * process exits. Two kinds of pipe qualify: a shell process substitution,
 * <(command), and a FIFO that still holds data after its writer has exited.
 * Standard input never qualifies, because another process may read it. `fd` is
 * the pipe's descriptor, or -1 if the pipe is not open yet. */
static bool
stream_has_rest(const char *file, int fd, const struct stat *st)
{
	struct pollfd p = {fd, POLLIN, 0};
	struct statfs fs;

	if (is_stdin(st))
		return (false);
	if (poll(&p, 1, 0) == 1 && (p.revents & POLLHUP) != 0)
		return ((p.revents & POLLIN) != 0);
	return (statfs(file, &fs) == 0 && fs.f_type == PIPEFS_MAGIC);
}

static bool
is_at_end(int fd)
{
	char byte;

	return (pread(fd, &byte, 1, lseek(fd, 0, SEEK_CUR)) == 0);
}

static bool
source_has_rest(const struct bk_input *in, size_t source)
{
	const char *file = source_file(in->spec, source);
	bool is_open = source == in->source && in->splitter != NULL;
	struct stat st;

	if (is_open && bk_splitter_rest(in->splitter).len > 0)
		return (true);
	if (is_open && in->eof)
		return (false);
	if (in->spec->message != NULL ||
	    (is_open ? fstat(in->fd, &st) : stat_source(file, &st)) == -1)
		return (true);
	if (is_stream(&st))
		return (stream_has_rest(file, is_open ? in->fd : -1, &st));
	/* With --whole, even an empty file counts as remaining input, because
	 * each file is one entry or message. */
	if (in->spec->framing.how == BK_FRAME_WHOLE)
		return (true);
	return (is_open ? !is_at_end(in->fd) : size_of(file) != 0);
}

bool
bk_input_has_rest(const struct bk_input *in, size_t *source, uint64_t *number)
{
	for (size_t i = in->source; i < in->nsources; i++) {
		if (!source_has_rest(in, i))
			continue;
		*source = i;
		*number = i == in->source ? in->number + 1 : 1;
		return (true);
	}
	return (false);
}

/* Pass the rest of the current input file to ops->put(). Returns -1 if put()
 * fails. */
static int
copy_source(struct bk_input *in, const struct bk_input_drain_ops *ops,
    void *arg)
{
	struct stat st;
	bool stream = !in->eof && fstat(in->fd, &st) == 0 && is_stream(&st);
	int r = ops->put(arg, in->source, bk_splitter_rest(in->splitter));
	uint8_t data[65536];
	ssize_t n;

	while (r == 0 && !in->eof) {
		if (stream && !ops->wait(arg, in->fd)) {
			bk_log(BK_LOG_ERROR,
			    "%s: stopped waiting for the end of the input, so "
			    "the --unacked file is incomplete; resend that "
			    "file, then the unread input",
			    source_name(in, in->source));
			break;
		}
		n = read(in->fd, data, sizeof(data));
		if (n == -1 && (errno == EINTR || errno == EAGAIN))
			continue;
		if (n == -1)
			(void)fail_errno(in, EX_IOERR);
		if (n <= 0)
			break;
		r = ops->put(arg, in->source,
		    (struct bk_bytes){data, (size_t)n});
	}
	return (r);
}

static bool
stream_has_ended(int fd)
{
	struct pollfd p = {fd, POLLIN, 0};
	int n;

	return (
	    poll(&p, 1, 0) == 1 && (ioctl(fd, FIONREAD, &n) == -1 || n == 0));
}

/* Decide whether the unread part of the current input can be left for another
 * process to read. Returns false if it is in a pipe that only this process
 * reads; the caller must then copy it to the --unacked file. A message is
 * logged if data may remain in a pipe or socket. */
static bool
try_hand_over(const struct bk_input *in)
{
	const char *name = source_name(in, in->source);
	struct stat st;

	if (in->eof ||
	    stat_source(source_file(in->spec, in->source), &st) == -1 ||
	    !is_stream(&st) ||
	    stream_has_ended(is_stdin(&st) ? STDIN_FILENO : in->fd))
		return (true);
	if (is_stdin(&st) && bk_is_sole_reader()) {
		bk_log(BK_LOG_WARNING,
		    "%s: stopping before the end of the input; saving the "
		    "rest in the --unacked file, because data left in this "
		    "pipe would be lost",
		    name);
		return (false);
	}
	bk_log(BK_LOG_ERROR,
	    "%s: stopping before the end of the input; the rest stays in the "
	    "pipe or socket, not in the --unacked file; to store it, start "
	    "another writer on the same input",
	    name);
	return (true);
}

void
bk_input_drain(struct bk_input *in, bool hand_over,
    const struct bk_input_drain_ops *ops, void *arg)
{
	for (; in->source < in->nsources; in->source++) {
		if (hand_over && try_hand_over(in)) {
			close_source(in);
			continue;
		}
		if (in->splitter == NULL && open_source(in) != 0)
			(void)fail_errno(in, EX_IOERR);
		else if (copy_source(in, ops, arg) == -1)
			return;
		close_source(in);
	}
}
