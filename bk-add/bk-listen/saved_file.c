/* saved_file.c - writes and reads the files of saved lines. */
#include "bk-add/bk-listen/saved_file.h"

#include "base/file/dir.h"
#include "base/file/own_file.h"
#include "base/xalloc.h"
#include "bk-add/writer/loss/loss.h"
#include "crypto/encrypt.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAGIC "BKLINES\n"
#define MAGIC_SIZE 8
#define VERSION 1
#define FLAG_SEALED 1
#define HEADER_MAX (2 * PATH_MAX)
#define RECORD_HEAD 28

/* A line is encrypted like an entry of a ledger that cannot exist. */
static int64_t
sealing_id(const struct saved_file *f)
{
	return (-2 - saved_file_short_id(f));
}

/* The checksum starts from the file's id, so that a payload is never mistaken for a
 * record. */
static uint32_t
checksum(const struct saved_file *f, const void *data, size_t len)
{
	return (bk_crc32c((uint32_t)f->id, data, len));
}

void
saved_file_close(struct saved_file *f)
{
	if (f->fd != -1)
		(void)close(f->fd);
	f->fd = -1;
	bk_buf_fini(&f->buf);
}

/* The functions below write a file. */

static int
write_buffer(struct saved_file *f, off_t offset)
{
	while (bk_buf_len(&f->buf) > 0) {
		ssize_t n = pwrite(f->fd, bk_buf_head(&f->buf),
		    bk_buf_len(&f->buf), offset);

		if (n == -1)
			return (-1);
		bk_buf_consume(&f->buf, (size_t)n);
		offset += n;
	}
	f->size = MAX(f->size, offset);
	return (0);
}

static int
write_header(struct saved_file *f)
{
	const struct saved_owner *owner = f->owner;
	const char *texts[] = {owner->o->target,
	    owner->instance != NULL ? owner->instance : "", owner->cluster};
	struct bk_buf *b = &f->buf;

	b->start = b->end = 0;
	xbuf_put(b, MAGIC, MAGIC_SIZE);
	xbuf_put_u32(b, VERSION);
	xbuf_put_u32(b, f->is_sealed ? FLAG_SEALED : 0);
	xbuf_put_u64(b, f->id);
	xbuf_put_u64(b, (uint64_t)f->ledger_id);
	xbuf_put_u64(b, f->count);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		xbuf_put_u16(b, (uint16_t)strlen(texts[i]));
		xbuf_put(b, texts[i], strlen(texts[i]));
	}
	xbuf_put_u32(b, checksum(f, b->data, b->end));
	return (write_buffer(f, 0));
}

int
saved_file_create(struct saved_file *f, const struct saved_owner *owner,
    int64_t ledger_id)
{
	*f = (struct saved_file){.owner = owner,
	    .fd = -1,
	    .ledger_id = ledger_id,
	    .is_sealed = owner->o->params.keyring != NULL};
	randombytes_buf(&f->id, sizeof(f->id));
	f->fd = saved_owner_create(owner, f->path);
	return (f->fd == -1 ? -1 : write_header(f));
}

int
saved_file_put(struct saved_file *f, const struct saved_line *line)
{
	size_t len =
	    line->payload.len + (f->is_sealed ? BK_ENCRYPT_OVERHEAD : 0);
	uint8_t *head = xbuf_reserve(&f->buf, RECORD_HEAD + len), *body;

	body = head + RECORD_HEAD;
	if (f->is_sealed)
		bk_encrypt_entry(f->owner->o->params.keyring, sealing_id(f),
		    line->time_ms, line->payload, body);
	else if (len > 0)
		memcpy(body, line->payload.data, len);
	bk_be64_put(head, (uint64_t)line->time_ms);
	bk_be64_put(head + 8, (uint64_t)line->entry_id);
	bk_be32_put(head + 16, (uint32_t)len);
	bk_be32_put(head + 20, checksum(f, body, len));
	bk_be32_put(head + 24, checksum(f, head, RECORD_HEAD - 4));
	bk_buf_commit(&f->buf, RECORD_HEAD + len);
	if (write_buffer(f, f->size) == -1)
		return (-1);
	f->count++;
	return (0);
}

/* A failed write may have left a part of a record, so the file is truncated first. */
static int
make_durable(struct saved_file *f)
{
	if (ftruncate(f->fd, f->size) == -1 || write_header(f) == -1 ||
	    fsync(f->fd) == -1)
		return (-1);
	return (bk_dir_sync_parent(f->path) == -1 && errno != EINVAL ? -1 : 0);
}

int
saved_file_finish(struct saved_file *f)
{
	int error = 0;

	if (f->fd == -1)
		return (0);
	if (f->count == 0)
		(void)unlink(f->path);
	else if (make_durable(f) == -1)
		error = errno;
	saved_file_close(f);
	errno = error;
	return (error == 0 ? 0 : -1);
}

/* The functions below read a file. */

/* Return the `len` bytes at `offset`, or NULL. */
static const uint8_t *
read_at(struct saved_file *f, off_t offset, size_t len)
{
	uint8_t *to = bk_buf_reserve(&f->buf, len + 1);

	return (to != NULL && pread(f->fd, to, len, offset) == (ssize_t)len ?
		to :
		NULL);
}

/* Decode the record at f->offset, and move past it, or by one byte if none begins
 * there. */
static enum bk_status
read_record(struct saved_file *f, struct saved_line *line)
{
	struct bk_keyring *keyring = f->owner->o->params.keyring;
	const uint8_t *head = read_at(f, f->offset, RECORD_HEAD);
	struct bk_bytes body;
	uint32_t sum;

	if (head == NULL ||
	    bk_be32_get(head + 24) != checksum(f, head, RECORD_HEAD - 4)) {
		f->offset++;
		return (BK_EBADMETA);
	}
	line->time_ms = (int64_t)bk_be64_get(head);
	line->entry_id = (int64_t)bk_be64_get(head + 8);
	body.len = bk_be32_get(head + 16);
	sum = bk_be32_get(head + 20);
	f->offset += RECORD_HEAD + (off_t)body.len;
	/* A plain line may be too long for a log that is now encrypted. */
	if (body.len > BK_PAYLOAD_MAX -
		(keyring != NULL && !f->is_sealed ? BK_ENCRYPT_OVERHEAD : 0))
		return (BK_ETOOBIG);
	body.data = read_at(f, f->offset - (off_t)body.len, body.len);
	if (body.data == NULL || checksum(f, body.data, body.len) != sum)
		return (BK_EBADMETA);
	line->payload = body;
	if (!f->is_sealed)
		return (BK_OK);
	return (keyring == NULL ? BK_ENOKEY :
				  bk_decrypt_entry(keyring, sealing_id(f),
				      line->time_ms, body, &line->payload));
}

bool
saved_file_get(struct saved_file *f, struct saved_line *line)
{
	while (f->offset < f->size) {
		if (read_record(f, line) == BK_OK) {
			f->count++;
			return (true);
		}
		f->is_damaged = true;
	}
	f->is_damaged |= f->count < f->total;
	return (false);
}

void
saved_file_seek(struct saved_file *f, uint64_t index)
{
	struct saved_line line;

	f->offset = f->start;
	f->count = 0;
	while (f->count < index && saved_file_get(f, &line))
		continue;
}

static bool
next_text_is(struct bk_cursor *c, const char *text)
{
	struct bk_bytes found = bk_cursor_bytes(c, bk_cursor_u16(c));

	return (text != NULL && found.len > 0 &&
	    bk_bytes_equal(found, bk_text_bytes(text)));
}

/* Return NULL, or why the file cannot be used. A cluster keeps its instance id when its
 * address changes, and its address when it is restored from a backup. */
static const char *
read_header(struct saved_file *f)
{
	size_t len = (size_t)MIN(f->size, HEADER_MAX);
	const uint8_t *data = read_at(f, 0, len);
	bool is_our_log, is_our_cluster;
	struct bk_cursor c;
	uint32_t sum;

	if (data == NULL || len < MAGIC_SIZE + 4 ||
	    memcmp(data, MAGIC, MAGIC_SIZE) != 0)
		return ("it is not a file of bk-listen, or is unreadable");
	bk_cursor_init(&c, data + MAGIC_SIZE, len - MAGIC_SIZE);
	if (bk_cursor_u32(&c) > VERSION)
		return ("it has a newer format; upgrade bk-listen");
	f->is_sealed = (bk_cursor_u32(&c) & FLAG_SEALED) != 0;
	f->id = bk_cursor_u64(&c);
	f->ledger_id = (int64_t)bk_cursor_u64(&c);
	f->total = bk_cursor_u64(&c);
	is_our_log = next_text_is(&c, f->owner->o->target);
	is_our_cluster = next_text_is(&c, f->owner->instance);
	is_our_cluster |= next_text_is(&c, f->owner->cluster);
	sum = checksum(f, data, (size_t)(c.p - data));
	if (bk_cursor_u32(&c) != sum || c.failed)
		return ("its header is damaged");
	f->offset = f->start = c.p - data;
	return (is_our_log && is_our_cluster ?
		NULL :
		"it belongs to another cluster or log");
}

/* Return NULL, or why the file cannot be used, or "" if it is skipped without a further
 * warning, for example because another process is using it. */
static const char *
open_file(struct saved_file *f)
{
	struct saved_line line;
	struct stat st;
	const char *why;

	f->fd = open(f->path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	if (f->fd == -1 || flock(f->fd, LOCK_EX | LOCK_NB) == -1 ||
	    fstat(f->fd, &st) == -1)
		return (errno == ENOENT || errno == EWOULDBLOCK ?
			"" :
			strerror(errno));
	if (!S_ISREG(st.st_mode) || st.st_uid != geteuid())
		return ("it is not a regular file of this user");
	if (bk_own_file_at(f->fd, AT_FDCWD, f->path) == 0)
		return ("");
	if ((f->size = st.st_size) == 0) {
		loss_warn(
		    "%s: %s is empty, so a crash has lost its saved lines; removing it",
		    f->owner->o->target, f->path);
		(void)unlink(f->path);
		return ("");
	}
	if ((why = read_header(f)) != NULL)
		return (why);
	if (read_record(f, &line) == BK_ENOKEY)
		return ("it is encrypted; give its key with --seal");
	saved_file_seek(f, 0);
	return (NULL);
}

static bool
open_or_warn(struct saved_file *f, const struct saved_owner *owner,
    const char *name)
{
	const char *why;

	*f = (struct saved_file){.owner = owner};
	(void)snprintf(f->path, sizeof(f->path), "%s/%s", owner->dir, name);
	if ((why = open_file(f)) == NULL)
		return (true);
	if (*why != '\0')
		bk_log(BK_LOG_WARNING,
		    "%s: not storing the saved lines of %s: %s",
		    owner->o->target, f->path, why);
	saved_file_close(f);
	return (false);
}

struct saved_file *
saved_files_open(const struct saved_owner *owner, size_t *n)
{
	struct dirent **names = NULL;
	int count = scandir(owner->dir, &names, NULL, versionsort);
	struct saved_file *files =
	    count > 0 ? xcalloc((size_t)count, sizeof(*files)) : NULL;

	*n = 0;
	for (int i = 0; i < count; i++) {
		if (files != NULL &&
		    saved_owner_has_name(owner, names[i]->d_name) &&
		    open_or_warn(&files[*n], owner, names[i]->d_name))
			++*n;
		free(names[i]);
	}
	free(names);
	return (files);
}

void
saved_file_remove(struct saved_file *f)
{
	char kept[PATH_MAX + 8];

	(void)snprintf(kept, sizeof(kept), "%s.damaged", f->path);
	if ((f->is_damaged ? rename(f->path, kept) : unlink(f->path)) == -1)
		bk_log(BK_LOG_WARNING,
		    "%s: its lines are stored, but it cannot be removed: %s",
		    f->path, strerror(errno));
	if (f->is_damaged)
		loss_warn(
		    "%s: some saved lines are damaged and were not stored; "
		    "the file is kept as %s",
		    f->owner->o->target, kept);
	(void)bk_dir_sync_parent(f->path);
	saved_file_close(f);
}
