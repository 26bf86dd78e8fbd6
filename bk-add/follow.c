/*
 * follow.c - reads a log file for --resume and -F.
 *
 * To detect a rotation by copy and truncation, the reader keeps samples of the
 * file's first line and of the last bytes read. It compares them with the file
 * after each read. A difference means that the file was truncated, even if it
 * has grown back since. Reading then continues in the rotated copy.
 *
 * The next file is started only when it has a line and every line of the
 * previous file is stored. One offset in one file thus describes all progress.
 */
#include "bk-add/follow.h"

#include "base/log.h"
#include "bk-add/backlog.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

/* Bounds of the interval at which the file is polled for new lines. The
 * interval grows while the file is idle. */
#define POLL_MIN (5 * BK_MS)
#define POLL_MAX (200 * BK_MS)

struct follow {
	const struct options *o;
	const struct bk_framing_spec *framing;
	struct bk_ingest *feed;
	struct bk_timer *timer;
	int64_t interval;
	struct backlog files;
	/* Splits the bytes read from the current file into lines. It is NULL
	 * after one file is finished and before the next is started. */
	struct bk_splitter *splitter;
	/* Copies of three short ranges of the current file: the start of its
	 * first line, the last bytes read and the last bytes stored. They serve
	 * to recognize the file and to detect its truncation. */
	struct sample head, read, stored;
	/* The inode of the file that `head`, `read` and `stored` were copied
	 * from. */
	uint64_t inode;
	/* True if the current file is a copy made by a rotation. No application
	 * writes to such a copy, so there is no need to wait for late
	 * writes. */
	bool is_copy;
	/* True if this or an earlier run has already read some version of the
	 * log file. Only then are NUL bytes at the start of a file skipped, as
	 * left over from a truncation. */
	bool has_predecessor;
	/* True if, at the last check, the new log file that a rotation created
	 * had no line yet. */
	bool live_was_empty;
	/* True if the last entry that was returned had no delimiter. */
	bool unterminated;
	/* True while reading waits for all entries to be stored. */
	bool draining;
	bool needs_ledger, stopping, complete;
	int exit;
};

/* The result of an attempt to obtain more input. */
enum progress { PROGRESS, AT_END, NOT_YET, FAILED };

static enum progress
fail(struct follow *f, int status)
{
	bk_log(BK_LOG_ERROR, "%s: %s", f->o->resume,
	    errno == EINVAL ? "not a regular file" : strerror(errno));
	f->exit = status;
	return (FAILED);
}

static struct bk_bytes
delimiter(const struct follow *f)
{
	return ((struct bk_bytes){(const uint8_t *)f->framing->delim,
	    f->framing->delim_len});
}

/* Give up on a file that was read up to `offset` and cannot be found any more,
 * and warn that lines may be missing. Omit the warning if the search result
 * `at` is a rotated or compressed copy with no data after `offset`. */
static void
skip_file(struct follow *f, const struct location *at, int64_t offset)
{
	if (at->found == FOUND_SHORT_COPY) {
		backlog_adopt(&f->files, at->fd, &at->st, true);
	} else if (at->found == FOUND_COMPRESSED) {
		f->files.reported = at->mtime;
	} else {
		f->files.lost = true;
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be missing from the log or repeated: "
		    "cannot resume at byte %" PRId64 " of the input file, "
		    "which was edited, truncated, compressed or deleted; "
		    "storing its newer versions from the beginning",
		    f->o->resume, offset);
	}
}

/* Start reading the current file where its stored part ends (f->stored.end). */
static enum progress
begin_reading(struct follow *f)
{
	f->read = f->stored;
	f->inode = f->files.current.inode;
	f->is_copy = false;
	f->needs_ledger = f->has_predecessor = true;
	f->splitter = bk_splitter_new(f->framing);
	return (f->splitter != NULL ? PROGRESS : fail(f, EX_OSERR));
}

/* The functions below move from one file to the next. */

/* Return the offset of the first line, skipping leading NUL bytes. These appear
 * when a file is truncated while an application writes to it without
 * O_APPEND. */
static int64_t
first_line(const struct follow *f, int fd)
{
	uint8_t data[4096];
	int64_t at;
	ssize_t n;

	if (!f->has_predecessor ||
	    memchr(f->framing->delim, '\0', f->framing->delim_len) != NULL ||
	    (at = lseek(fd, 0, SEEK_DATA)) == -1)
		return (0);
	while ((n = pread(fd, data, sizeof(data), at)) > 0)
		for (ssize_t i = 0; i < n; i++, at++)
			if (data[i] != '\0')
				return (at);
	return (at);
}

/* Copy the start of a file's first line into *head. Return false if that line
 * is unfinished and too short to identify the file. */
static bool
read_head(const struct follow *f, int fd, struct sample *head)
{
	int64_t start = first_line(f, fd);
	ssize_t n = pread(fd, head->data, SAMPLE_MAX, start);
	const uint8_t *end = n <= 0 ?
	    NULL :
	    memmem(head->data, (size_t)n, f->framing->delim,
		f->framing->delim_len);

	head->len = n > 0 ? (size_t)n : 0;
	if (end != NULL)
		head->len = (size_t)(end - head->data) + f->framing->delim_len;
	head->end = start + (int64_t)head->len;
	return (end != NULL || n == SAMPLE_MAX);
}

/* Start reading the oldest unread version of the log file, if it contains a
 * line. */
static enum progress
start_next(struct follow *f)
{
	struct backlog *b = &f->files;
	struct sample head;
	bool ready;

	if (!backlog_refresh(b, false))
		return (NOT_YET);
	if (b->n == 0) {
		if (b->live.fd == -1 || !read_head(f, b->live.fd, &head))
			return (AT_END);
		/* A rotation may have copied and truncated the live file just
		 * before `head` was read. List the rotated files again, so that
		 * such a copy is read first. A later truncation is detected
		 * because the live file no longer matches `head`. */
		if (!backlog_refresh(b, true) ||
		    (b->n == 0 && !sample_matches(&head, b->live.fd)))
			return (NOT_YET);
	}
	if (b->n > 0) {
		ready = read_head(f, b->queue[0].fd, &head);
		if (!ready && !backlog_is_quiet(&b->queue[0]))
			return (NOT_YET);
	}
	if (backlog_advance(b) == -1)
		return (fail(f, EX_OSERR));
	if (head.len == 0) {
		backlog_finish(b);
		return (PROGRESS);
	}
	f->head = head;
	f->stored = (struct sample){.end = head.end - (int64_t)head.len};
	return (begin_reading(f));
}

/* Stop reading the current file. Its unfinished last line becomes an entry. */
static enum progress
finish_file(struct follow *f)
{
	bk_splitter_eof(f->splitter);
	f->files.previous_inode =
	    f->is_copy || backlog_is_live(&f->files) ? 0 : f->inode;
	f->files.previous_size = f->read.end;
	backlog_finish(&f->files);
	return (PROGRESS);
}

static bool
has_samples(const struct follow *f, int fd)
{
	return (sample_matches(&f->head, fd) && sample_matches(&f->read, fd));
}

/* Return whether the current file is the finished copy that a copy-and-truncate
 * rotation made. Such a copy cannot grow. `inode` identifies the original
 * file. */
static bool
is_final_copy(const struct follow *f, uint64_t inode)
{
	const struct backlog *b = &f->files;

	return (inode == b->live.inode && !backlog_is_live(b) &&
	    !has_samples(f, b->live.fd));
}

/* Return whether the current file may have been truncated and refilled
 * unnoticed. Truncation is normally detected by comparing the file with bytes
 * saved earlier. That fails if the file only repeats one line, so return true
 * if such a file was modified. */
static bool
may_be_rewritten(const struct follow *f, const struct stat *st)
{
	const struct backlog *b = &f->files;
	struct stat named;

	return (stat_mtime(st) > b->mtime &&
	    is_repetitive(b->current.fd, f->head.end, (int64_t)f->head.len,
		f->read.end) &&
	    stat(b->path, &named) == 0 && named.st_ino == st->st_ino);
}

/* Find the file that now contains the bytes read so far, and continue reading
 * in that file. If the file being read was truncated or replaced, those bytes
 * are in its rotated copy. */
static enum progress
relocate(struct follow *f)
{
	struct position p = {.inode = f->inode,
	    .mtime = f->files.mtime,
	    .offset = f->read.end,
	    .key_id = -1,
	    .head = sample_fingerprint(&f->head, NULL),
	    .last = sample_fingerprint(&f->read, NULL)};
	struct location at;

	if (rotation_locate(f->o->resume, &p, NULL, &at) == -1)
		return (errno == EAGAIN ? NOT_YET : fail(f, EX_IOERR));
	if (at.found != FOUND_FILE) {
		(void)finish_file(f);
		skip_file(f, &at, f->read.end);
		return (PROGRESS);
	}
	backlog_adopt(&f->files, at.fd, &at.st, false);
	f->is_copy = is_final_copy(f, f->inode);
	f->inode = at.st.st_ino;
	return (PROGRESS);
}

/* Return whether a newer version of the log file than the one being read has
 * lines to store. */
static bool
has_successor(const struct follow *f)
{
	const struct backlog *b = &f->files;
	struct sample head;

	return (backlog_count_queued(b) > 0 ||
	    (b->live.fd != -1 && read_head(f, b->live.fd, &head)));
}

/* Handle the end of the current file: either keep waiting for it to grow, or
 * move on to a newer version of the log file. */
static enum progress
at_end_of_file(struct follow *f, const struct stat *st)
{
	struct backlog *b = &f->files;
	bool complete;

	if (!backlog_refresh(b, false))
		return (NOT_YET);
	if (backlog_is_live(b))
		return (AT_END);
	/* If the file was deleted and its replacement has the content already
	 * read, continue in the replacement at the same offset. Programs such
	 * as rsync update a file in this way. */
	if (st->st_nlink == 0 && b->n == 0 && b->live.fd != -1 &&
	    has_samples(f, b->live.fd)) {
		f->inode = b->live.inode;
		return (backlog_advance(b) == 0 ? PROGRESS : fail(f, EX_OSERR));
	}
	if (!has_successor(f)) {
		f->live_was_empty = true;
		return (AT_END);
	}
	/* The new live file has just received its first line. Restart the wait
	 * for late writes to the old file, because other processes of the
	 * application may not have reopened their log yet. */
	if (f->live_was_empty)
		b->current.changed = bk_clock_now();
	f->live_was_empty = false;
	complete = backlog_current_is_complete(b) || f->is_copy;
	if (b->current.size > f->read.end || !complete)
		return (NOT_YET);
	return (finish_file(f));
}

static enum progress
read_more(struct follow *f)
{
	int fd = f->files.current.fd;
	struct stat st;
	size_t space;
	uint8_t *to = bk_splitter_reserve(f->splitter, &space);
	ssize_t n;

	if (to == NULL)
		return (fail(f, EX_OSERR));
	if (fstat(fd, &st) == -1 ||
	    (n = pread(fd, to, space, f->read.end)) == -1)
		return (fail(f, EX_IOERR));
	if (!has_samples(f, fd))
		return (relocate(f));
	if (may_be_rewritten(f, &st)) {
		enum progress progress = relocate(f);

		/* If relocate() has switched to another file, discard the bytes
		 * that were just read from the old file. */
		if (progress != PROGRESS || f->files.current.fd == -1 ||
		    f->files.current.inode != st.st_ino)
			return (progress);
	}
	if (stat_mtime(&st) > f->files.mtime)
		f->files.mtime = stat_mtime(&st);
	if (n == 0)
		return (at_end_of_file(f, &st));
	bk_splitter_commit(f->splitter, (size_t)n);
	sample_append(&f->read, (struct bk_bytes){to, (size_t)n});
	if (f->interval > POLL_MIN)
		bk_timer_set(f->timer, f->interval = POLL_MIN);
	return (PROGRESS);
}

/* Return whether all entries read so far are stored. If not, arrange for
 * reading to continue once they are. */
static bool
is_drained(struct follow *f)
{
	f->draining = bk_pending_first(bk_ingest_pending(f->feed)) != NULL;
	return (!f->draining);
}

static enum progress
obtain_more(struct follow *f)
{
	if (f->files.current.fd != -1)
		return (read_more(f));
	if (!is_drained(f))
		return (NOT_YET);
	bk_splitter_free(f->splitter);
	f->splitter = NULL;
	return (start_next(f));
}

enum bk_input_result
follow_next(struct follow *f, struct bk_input_item *item)
{
	enum progress progress = PROGRESS;
	enum bk_status status;

	if (f->stopping)
		return (BK_INPUT_END);
	/* A line without a delimiter must be the last entry of its ledger (see
	 * position.h). Wait until it is stored before returning another
	 * line. */
	if (f->unterminated && !is_drained(f))
		return (BK_INPUT_WAIT);
	while (progress == PROGRESS) {
		status = f->splitter == NULL ?
		    BK_ENOENTRY :
		    bk_splitter_next(f->splitter, &item->cut);
		if (status == BK_OK) {
			f->needs_ledger |= f->unterminated;
			f->unterminated = !item->cut.ended;
			item->source = 0;
			item->splitter = f->unterminated ? NULL : f->splitter;
			return (BK_INPUT_ITEM);
		}
		if (status != BK_ENOENTRY) {
			bk_log(BK_LOG_ERROR,
			    "%s: the line at byte %" PRId64 " exceeds the size "
			    "limit of %zu bytes; use --split to store it in parts",
			    f->o->resume,
			    f->read.end -
				(int64_t)bk_splitter_rest(f->splitter).len,
			    f->framing->max);
			f->exit = EX_DATAERR;
			return (BK_INPUT_BAD);
		}
		progress = obtain_more(f);
	}
	if (progress == FAILED)
		return (BK_INPUT_BAD);
	f->complete = progress == AT_END && !f->o->follow && is_drained(f);
	return (f->complete ? BK_INPUT_END : BK_INPUT_WAIT);
}

/* Look for rotations even while the log accepts no entries, so that rotated
 * files are open before they are compressed or deleted. */
static void
on_timer(void *arg)
{
	struct follow *f = arg;

	f->interval = f->interval < POLL_MAX / 2 ? 2 * f->interval : POLL_MAX;
	bk_timer_set(f->timer, f->interval);
	(void)backlog_refresh(&f->files, false);
	bk_ingest_resume(f->feed);
}

/* The functions below get and set the position up to which the file is
 * stored. */

void
follow_stored(struct follow *f, size_t n)
{
	const struct bk_pending_items *pending = bk_ingest_pending(f->feed);
	uint64_t end = bk_pending_popped(pending) + n;
	const struct bk_pending_item *last = bk_pending_at(pending, end - 1);

	for (uint64_t i = end - n; i < end; i++) {
		const struct bk_pending_item *item = bk_pending_at(pending, i);
		size_t delim_len = item->ended ? f->framing->delim_len : 0;

		/* f->stored keeps only the last SAMPLE_MAX stored bytes. Do not
		 * copy this entry into it if the following entries fill it
		 * anyway. */
		if (last->offset >= item->offset + item->len + SAMPLE_MAX) {
			f->stored.end += (int64_t)(item->len + delim_len);
			continue;
		}
		sample_append(&f->stored, bk_pending_payload_of(pending, item));
		if (item->ended)
			sample_append(&f->stored, delimiter(f));
	}
	if (f->draining && bk_pending_pushed(pending) == end)
		bk_timer_set(f->timer, 0);
}

bool
follow_needs_ledger(const struct follow *f)
{
	return (f->needs_ledger);
}

void
follow_position(struct follow *f, struct position *p)
{
	const struct bk_keyring *keyring = f->o->params.keyring;
	const struct bk_encrypt_key *key =
	    keyring != NULL ? keyring->keys : NULL;

	*p = (struct position){.inode = f->inode,
	    .mtime = f->files.mtime,
	    .offset = f->stored.end,
	    .delim_len = (int64_t)f->framing->delim_len,
	    .key_id = key != NULL ? (int64_t)key->id : -1,
	    .head = sample_fingerprint(&f->head, key),
	    .last = sample_fingerprint(&f->stored, key),
	    .previous_inode = f->files.previous_inode,
	    .previous_size = f->files.previous_size};
	f->needs_ledger = false;
}

/* Continue reading at position `p`, in the file that rotation_locate() found.
 * Return NOT_YET if the file has changed since it was found. */
static enum progress
resume_file(struct follow *f, const struct position *p,
    const struct location *at)
{
	struct bk_bytes delim = delimiter(f);
	int64_t offset = p->offset, start = p->head.end - p->head.len;
	struct sample next;

	backlog_adopt(&f->files, at->fd, &at->st, false);
	if (p->before_delim &&
	    sample_read(&next, at->fd, offset + (int64_t)delim.len,
		delim.len) &&
	    memcmp(next.data, delim.data, delim.len) == 0)
		offset = next.end;
	if (offset - start > SAMPLE_MAX)
		start = offset - SAMPLE_MAX;
	if (!sample_read(&f->head, at->fd, p->head.end, (size_t)p->head.len) ||
	    !sample_read(&f->stored, at->fd, offset,
		(size_t)(offset - start)) ||
	    !rotation_contains(at->fd, p, f->o->params.keyring))
		return (NOT_YET);
	if (stat_mtime(&at->st) > f->files.mtime)
		f->files.mtime = stat_mtime(&at->st);
	return (begin_reading(f));
}

/* Open the version of the log file in which position `p` was recorded, and
 * continue reading at that position. Return NOT_YET if the file was truncated
 * during this call. */
static enum progress
seek_once(struct follow *f, const struct position *p)
{
	struct location at;
	struct stat st;
	int fd;

	backlog_clear(&f->files);
	f->head = f->stored = (struct sample){0};
	if ((fd = open_regular(f->o->resume, &st)) != -1)
		(void)close(fd);
	else if (errno != ENOENT)
		return (fail(f, EX_NOINPUT));
	if (p == NULL)
		return (backlog_skip_rotated(&f->files) == 0 ?
			PROGRESS :
			fail(f, EX_NOINPUT));
	f->files.mtime = p->mtime;
	f->files.previous_inode = p->previous_inode;
	f->files.previous_size = p->previous_size;
	if (p->head.len == 0)
		return (PROGRESS);
	if (rotation_locate(f->o->resume, p, f->o->params.keyring, &at) == -1)
		return (fail(f, EX_NOINPUT));
	if (at.found == FOUND_FILE)
		return (resume_file(f, p, &at));
	skip_file(f, &at, p->offset + (p->before_delim ? p->delim_len : 0));
	return (PROGRESS);
}

bool
follow_seek(struct follow *f, const struct position *p)
{
	enum progress progress;

	bk_ingest_discard(f->feed);
	bk_splitter_free(f->splitter);
	f->splitter = NULL;
	f->unterminated = false;
	f->has_predecessor = p != NULL;
	while ((progress = seek_once(f, p)) == NOT_YET)
		continue;
	if (progress == FAILED)
		return (false);
	(void)backlog_refresh(&f->files, true);
	backlog_check_previous(&f->files);
	f->is_copy = p != NULL && is_final_copy(f, p->inode);
	if (!backlog_is_live(&f->files))
		backlog_check_gaps(&f->files);
	if (f->files.current.fd == -1 && start_next(f) == FAILED)
		return (false);
	if (f->files.live.fd == -1 && f->files.current.fd == -1) {
		errno = ENOENT;
		if (p == NULL && !f->o->follow)
			return (fail(f, EX_NOINPUT) != FAILED);
		if (f->o->follow)
			bk_log(BK_LOG_WARNING,
			    "%s: the file does not exist yet; waiting for it",
			    f->o->resume);
	}
	bk_timer_set(f->timer, f->interval = POLL_MIN);
	return (true);
}

bool
follow_end_if_idle(struct follow *f)
{
	const struct backlog *b = &f->files;

	f->complete = !f->o->follow && !b->lost && b->current.fd != -1 &&
	    b->current.size == f->stored.end &&
	    (backlog_is_live(b) || !has_successor(f));
	f->stopping |= f->complete;
	return (f->complete);
}

struct follow *
follow_new(struct bk_loop *loop, const struct options *o,
    struct bk_ingest *feed)
{
	struct follow *f = calloc(1, sizeof(*f));

	if (f == NULL || (f->timer = bk_timer_new(loop, on_timer, f)) == NULL) {
		free(f);
		return (NULL);
	}
	f->o = o;
	f->framing = &o->feed.input.framing;
	f->feed = feed;
	backlog_init(&f->files, o->resume);
	return (f);
}

void
follow_free(struct follow *f)
{
	if (f == NULL)
		return;
	backlog_clear(&f->files);
	bk_splitter_free(f->splitter);
	bk_timer_free(f->timer);
	free(f);
}

void
follow_stop(struct follow *f)
{
	f->stopping = true;
}

int
follow_exit(const struct follow *f)
{
	return (f->exit);
}

bool
follow_lost_lines(const struct follow *f)
{
	return (f->files.lost);
}

bool
follow_is_complete(const struct follow *f)
{
	return (f->complete);
}
