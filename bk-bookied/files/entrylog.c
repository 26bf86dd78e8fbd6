/*
 * entrylog.c - writes entry logs through a buffer, and scans them.
 *
 * The parts of a log are, with field sizes in bytes:
 *
 *  header   magic 8, version 4, log number 4, seed 4, checksum 4
 *  extents  see extent.c
 *  block    magic 4, checksum of the rest 4, log number 4, offset 4, length 4,
 *           count 4, then ledger states (see state.c)
 *  trailer  a block with count 0, then the journal position 8 and the numbers
 *           of the replaced logs, 4 each
 *
 * All checksums except the header's start from the log's random seed, so an
 * entry's payload cannot be mistaken for an extent. Whole disk blocks bypass
 * the page cache. This avoids dirty pages that would delay journal syncs, and
 * avoids caching data that may never be read.
 */
#include "bk-bookied/files/entrylog.h"

#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/disk_hint.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/keyed_hash.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#define HEADER_MAGIC "BKlog\n\x1a\n"
#define HEADER_CHECKSUM_AT 20
#define BLOCK_MAGIC 0x424b7331U /* "BKs1" */
#define BLOCK_HEADER 24
#define BLOCK_MAX 65536
#define POSITION_SIZE 8
#define TRAILER_MAX (BLOCK_HEADER + POSITION_SIZE + ENTRYLOG_REPLACED * 4)
/* The size of one write. It is small because a concurrent journal sync may have
 * to wait for the whole write. */
#define STEP (256 * 1024)

struct entrylog {
	const char *dir;
	uint32_t number;
	uint32_t seed;
	int fd;
	uint64_t written; /* Bytes written to the file. */
	uint8_t *buffer;  /* Bytes not written yet. */
	size_t used, cap;
	/* Offset in `buffer` of the block of ledger states being filled. */
	size_t block;
	/* Number of ledger states in the block being filled, or 0 if there is
	 * no such block. */
	uint32_t block_states;
};

static int
temporary_path(const struct entrylog *w, char path[PATH_MAX])
{
	char name[FILENAME_SIZE], temporary[FILENAME_SIZE];

	filename_log(name, w->number);
	filename_temporary(temporary, name);
	return (disk_path(path, w->dir, temporary));
}

static void
put_header(struct entrylog *w)
{
	uint8_t *p = w->buffer;

	memcpy(p, HEADER_MAGIC, 8);
	bk_be32_put(p + 8, ENTRYLOG_VERSION);
	bk_be32_put(p + 12, w->number);
	bk_be32_put(p + 16, w->seed);
	bk_be32_put(p + HEADER_CHECKSUM_AT,
	    seeded_crc32c(0, p, HEADER_CHECKSUM_AT));
	w->used = ENTRYLOG_HEADER;
}

struct entrylog *
entrylog_new(const char *dir, uint32_t number)
{
	struct entrylog *w = xcalloc(1, sizeof(*w));
	char path[PATH_MAX];

	*w = (struct entrylog){.dir = dir, .number = number, .fd = -1};
	w->seed = randombytes_random();
	w->cap = STEP;
	w->buffer = xnonnull(aligned_alloc(DISK_BLOCK, w->cap));
	if (temporary_path(w, path) == -1)
		goto fail;
	w->fd = disk_open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
	if (w->fd == -1)
		goto fail;
	put_header(w);
	return (w);
fail:
	free(w->buffer);
	free(w);
	return (NULL);
}

static void
entrylog_free(struct entrylog *w)
{
	disk_close(w->fd);
	free(w->buffer);
	free(w);
}

void
entrylog_abort(struct entrylog *w)
{
	char name[FILENAME_SIZE], temporary[FILENAME_SIZE];
	int saved = errno;

	if (w == NULL)
		return;
	filename_log(name, w->number);
	filename_temporary(temporary, name);
	/* A failure is harmless, because the next startup removes the file. */
	(void)disk_remove(w->dir, temporary);
	entrylog_free(w);
	errno = saved;
}

void
entrylog_drop(const char *dir, uint32_t number)
{
	char name[FILENAME_SIZE];
	int saved = errno;

	filename_log(name, number);
	/*
	 * A failure is harmless, because the next startup removes the unused
	 * log.
	 */
	(void)disk_remove(dir, name);
	errno = saved;
}

/* Write the complete disk blocks in the buffer to the file. */
static int
write_blocks(struct entrylog *w)
{
	size_t whole = w->used / DISK_BLOCK * DISK_BLOCK;

	if (disk_write_direct(w->fd, w->buffer, whole, w->written) == -1)
		return (-1);
	w->written += whole;
	w->used -= whole;
	memmove(w->buffer, w->buffer + whole, w->used);
	return (0);
}

/* Make sure that the buffer has space for len more bytes. */
static int
reserve_buffer(struct entrylog *w, size_t len)
{
	uint8_t *grown;

	if (w->written + w->used + len > ENTRYLOG_MAX - TRAILER_MAX) {
		errno = EFBIG;
		return (-1);
	}
	if (w->used + len > w->cap && w->used > 0 && write_blocks(w) == -1)
		return (-1);
	if (w->used + len <= w->cap)
		return (0);
	len = (len + w->used + DISK_BLOCK - 1) / DISK_BLOCK * DISK_BLOCK;
	grown = xnonnull(aligned_alloc(DISK_BLOCK, len));
	memcpy(grown, w->buffer, w->used);
	free(w->buffer);
	w->buffer = grown;
	w->cap = len;
	return (0);
}

int
entrylog_extent(struct entrylog *w, struct bk_bytes batch,
    struct index_entry *location)
{
	size_t size = EXTENT_HEADER + batch.len;

	if (reserve_buffer(w, size) == -1)
		return (-1);
	location->log = w->number;
	location->offset = (uint32_t)(w->written + w->used);
	extent_encode(batch, w->seed, w->buffer + w->used, location);
	w->used += size;
	return (0);
}

static void
begin_block(struct entrylog *w)
{
	w->block = w->used;
	w->used += BLOCK_HEADER;
	w->block_states = 0;
}

static void
end_block(struct entrylog *w)
{
	uint8_t *p = w->buffer + w->block;
	size_t len = w->used - w->block;

	bk_be32_put(p, BLOCK_MAGIC);
	bk_be32_put(p + 8, w->number);
	bk_be32_put(p + 12, (uint32_t)(w->written + w->block));
	bk_be32_put(p + 16, (uint32_t)len);
	bk_be32_put(p + 20, w->block_states);
	bk_be32_put(p + 4, seeded_crc32c(w->seed, p + 8, len - 8));
	w->block_states = 0;
}

int
entrylog_state(struct entrylog *w, struct bk_bytes state)
{
	if (w->block_states > 0 && w->used - w->block + state.len > BLOCK_MAX)
		end_block(w);
	if (w->block_states == 0) {
		if (reserve_buffer(w, BLOCK_MAX) == -1)
			return (-1);
		begin_block(w);
	}
	memcpy(w->buffer + w->used, state.data, state.len);
	w->used += state.len;
	w->block_states++;
	return (0);
}

/*
 * Return -1 after a failed sync, and change a "disk full" errno to EIO. The
 * caller would retry after ENOSPC, and a failed sync must not be retried.
 */
static int
failed_sync(void)
{
	if (disk_is_full(errno))
		errno = EIO;
	return (-1);
}

/*
 * Write the rest of the buffer through the page cache, then sync the log and
 * give it its final name.
 */
static int
make_durable(struct entrylog *w)
{
	char name[FILENAME_SIZE], temporary[FILENAME_SIZE];

	filename_log(name, w->number);
	filename_temporary(temporary, name);
	if (disk_write(w->fd, w->buffer, w->used, w->written) == -1)
		return (-1);
	if (disk_sync(w->fd) == -1 ||
	    disk_rename(w->dir, temporary, name) == -1)
		return (failed_sync());
	return (0);
}

static int
put_trailer(struct entrylog *w, const struct entrylog_trailer *end)
{
	if (reserve_buffer(w, TRAILER_MAX) == -1)
		return (-1);
	begin_block(w);
	bk_be64_put(w->buffer + w->used, end->position);
	w->used += POSITION_SIZE;
	for (size_t i = 0; i < end->nreplaced; i++, w->used += 4)
		bk_be32_put(w->buffer + w->used, end->replaced[i]);
	end_block(w);
	return (0);
}

int
entrylog_finish(struct entrylog *w, const struct entrylog_trailer *end,
    uint64_t *bytes)
{
	if (w->block_states > 0)
		end_block(w);
	if (put_trailer(w, end) == -1 || make_durable(w) == -1) {
		entrylog_abort(w);
		return (-1);
	}
	*bytes = w->written + w->used;
	entrylog_free(w);
	return (0);
}

uint64_t
entrylog_bytes(const struct entrylog *w)
{
	return (w->written + w->used);
}

/* Functions that read an entry log. */

int
entrylog_read_header(int fd, uint32_t number, uint32_t *seed)
{
	uint8_t head[ENTRYLOG_HEADER];
	ssize_t n;

	n = disk_read(fd, head, sizeof(head), 0);
	if (n == -1)
		return (-1);
	if (n != ENTRYLOG_HEADER || memcmp(head, HEADER_MAGIC, 8) != 0 ||
	    bk_be32_get(head + HEADER_CHECKSUM_AT) !=
		seeded_crc32c(0, head, HEADER_CHECKSUM_AT) ||
	    bk_be32_get(head + 12) != number)
		return (disk_damaged());
	if (bk_be32_get(head + 8) > ENTRYLOG_VERSION) {
		errno = ENOTSUP;
		return (-1);
	}
	*seed = bk_be32_get(head + 16);
	return (0);
}

static int
open_log(const char *dir, uint32_t number)
{
	char path[PATH_MAX], name[FILENAME_SIZE];

	filename_log(name, number);
	if (disk_path(path, dir, name) == -1)
		return (-1);
	return (disk_open(path, O_RDONLY, 0));
}

/* Close fd and return result, without changing errno. */
static int
close_log(int fd, int result)
{
	int saved = errno;

	disk_close(fd);
	errno = saved;
	return (result);
}

int
entrylog_seed(const char *dir, uint32_t number, uint32_t *seed)
{
	int fd = open_log(dir, number);

	return (fd == -1 ?
		-1 :
		close_log(fd, entrylog_read_header(fd, number, seed)));
}

/* A read buffer that slides forward over the log. */
struct window {
	int fd;
	uint32_t number, seed;
	uint8_t *data;
	size_t size;
	uint64_t offset; /* File offset of data[0]. */
	size_t len;
};

#define WINDOW (8 * 1024 * 1024)

/* Point *bytes to at least `len` bytes of the log, starting at offset `at`.
 * Fail with EBADMSG if the log is too short. */
static int
window_at(struct window *v, uint64_t at, size_t len, struct bk_bytes *bytes)
{
	ssize_t n;

	if (at + len > v->offset + v->len || at < v->offset) {
		n = disk_read(v->fd, v->data, v->size, at);
		if (n == -1)
			return (-1);
		v->offset = at;
		v->len = (size_t)n;
	}
	bytes->data = v->data + (at - v->offset);
	bytes->len = (size_t)(v->offset + v->len - at);
	if (bytes->len >= len)
		return (0);
	return (disk_damaged());
}

/* Enlarge the window's allocated buffer to at least `size` bytes. */
static int
window_grow(struct window *v, size_t size)
{
	uint8_t *grown;

	if (size <= v->size)
		return (0);
	if ((grown = realloc(v->data, size)) == NULL)
		return (-1);
	v->data = grown;
	v->size = size;
	return (0);
}

static int
scan_extent(struct window *v, struct bk_bytes bytes, struct entrylog_scan *scan)
{
	struct index_entry location = {.log = v->number,
	    .offset = (uint32_t)scan->offset};

	if (bytes.len < EXTENT_HEADER || !extent_peek(bytes.data, &location))
		return (disk_damaged());
	if (window_grow(v, location.length) == -1 ||
	    window_at(v, scan->offset, location.length, &bytes) == -1)
		return (-1);
	bytes.len = location.length;
	if (!extent_check(bytes, v->seed, &location))
		return (disk_damaged());
	scan->offset += location.length;
	errno = ECANCELED;
	return (scan->extent == NULL || scan->extent(scan->arg, &location) ?
		0 :
		-1);
}

/*
 * Verify the block of ledger states at `offset`. Store its content in *content
 * and its number of states in *n.
 */
static int
check_block(struct window *v, uint64_t offset, struct bk_bytes bytes,
    struct bk_bytes *content, uint32_t *n)
{
	uint32_t len = bk_be32_get(bytes.data + 16);

	if (bk_be32_get(bytes.data + 8) != v->number ||
	    bk_be32_get(bytes.data + 12) != offset || len < BLOCK_HEADER ||
	    len > BLOCK_MAX)
		return (disk_damaged());
	if (window_at(v, offset, len, &bytes) == -1)
		return (-1);
	if (bk_be32_get(bytes.data + 4) !=
	    seeded_crc32c(v->seed, bytes.data + 8, len - 8))
		return (disk_damaged());
	*n = bk_be32_get(bytes.data + 20);
	content->data = bytes.data + BLOCK_HEADER;
	content->len = len - BLOCK_HEADER;
	return (0);
}

static int
scan_states(struct bk_cursor *r, uint32_t n, const struct entrylog_scan *scan)
{
	struct ledger_state state;
	struct bk_bytes encoded;

	for (; n > 0; n--) {
		encoded.data = r->p;
		if (!state_decode(r, &state))
			return (disk_damaged());
		encoded.len = (size_t)(r->p - encoded.data);
		errno = ECANCELED;
		if (scan->state != NULL && !scan->state(scan->arg, encoded))
			return (-1);
	}
	return (0);
}

static int
scan_trailer(struct bk_cursor *r, struct entrylog_scan *scan)
{
	uint32_t log;

	scan->position = bk_cursor_u64(r);
	while (!r->failed && bk_cursor_left(r) > 0) {
		log = bk_cursor_u32(r);
		errno = ECANCELED;
		if (!r->failed && scan->replaced != NULL &&
		    !scan->replaced(scan->arg, log))
			return (-1);
	}
	return (0);
}

static int
scan_block(struct window *v, struct bk_bytes bytes, struct entrylog_scan *scan,
    bool *end)
{
	struct bk_bytes content;
	struct bk_cursor r;
	uint32_t n;

	if (check_block(v, scan->offset, bytes, &content, &n) == -1)
		return (-1);
	bk_cursor_init(&r, content.data, content.len);
	if (scan_states(&r, n, scan) == -1)
		return (-1);
	*end = n == 0;
	if (*end && scan_trailer(&r, scan) == -1)
		return (-1);
	if (!bk_cursor_done(&r))
		return (disk_damaged());
	scan->offset += BLOCK_HEADER + content.len;
	return (0);
}

/* Scan the entry log from scan->offset. Return 1 once that offset reaches
 * `stop`, 0 at the end of the log, or -1 on error. */
static int
scan_to(struct window *v, struct entrylog_scan *scan, uint64_t stop)
{
	struct bk_bytes bytes;
	bool end = false;
	int r = 0;

	while (r == 0 && !end && scan->offset < stop) {
		r = window_at(v, scan->offset, BLOCK_HEADER, &bytes);
		if (r == -1)
			break;
		if (bk_be32_get(bytes.data) == BLOCK_MAGIC)
			r = scan_block(v, bytes, scan, &end);
		else
			r = scan_extent(v, bytes, scan);
	}
	return (r == 0 && !end ? 1 : r);
}

int
entrylog_scan_part(int fd, uint32_t number, struct entrylog_scan *scan,
    uint64_t bytes)
{
	struct window v = {.fd = fd, .number = number, .size = WINDOW};
	int r = -1;

	if (entrylog_read_header(fd, number, &v.seed) == -1)
		return (-1);
	if (scan->offset < ENTRYLOG_HEADER)
		scan->offset = ENTRYLOG_HEADER;
	v.data = xmalloc(WINDOW);
	r = scan_to(&v, scan, scan->offset + bytes);
	free(v.data);
	return (r);
}

int
entrylog_scan(int fd, uint32_t number, struct entrylog_scan *scan)
{
	scan->offset = 0;
	scan->position = 0;
	return (entrylog_scan_part(fd, number, scan, UINT64_MAX / 2));
}

int
entrylog_scan_file(const char *dir, uint32_t number, struct entrylog_scan *scan)
{
	int fd = open_log(dir, number);

	if (fd == -1)
		return (-1);
	return (close_log(fd,
	    entrylog_scan_part(fd, number, scan, UINT64_MAX / 2)));
}

int
entrylog_peek(int fd, uint32_t number, uint32_t seed, uint32_t offset,
    struct index_entry *location)
{
	uint8_t data[BLOCK_MAX];
	struct window v = {.fd = fd,
	    .number = number,
	    .seed = seed,
	    .data = data,
	    .size = sizeof(data)};
	struct bk_bytes bytes, content;
	uint32_t n;
	ssize_t got;

	got = disk_read(fd, data, EXTENT_HEADER, offset);
	if (got == -1)
		return (-1);
	*location = (struct index_entry){.log = number, .offset = offset};
	if (got == EXTENT_HEADER && extent_peek(data, location))
		return (1);
	if (got < BLOCK_HEADER || bk_be32_get(data) != BLOCK_MAGIC)
		return (disk_damaged());
	if (window_at(&v, offset, BLOCK_HEADER, &bytes) == -1)
		return (-1);
	return (check_block(&v, offset, bytes, &content, &n));
}
