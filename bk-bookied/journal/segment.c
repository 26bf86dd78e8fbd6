/*
 * segment.c - creates, recycles, removes and opens journal segments.
 *
 * Each of the first two blocks starts with a copy of the 64-byte header:
 *
 *	 0  u32 magic       8  u64 epoch    24  u64 base     48  u32 CRC32C of
 *	 4  u32 version    16  u64 size     32  key, 16          bytes 0 to 47
 *
 * The copies are written and synced one after the other, so a crash always
 * leaves one intact. A segment without a valid copy is therefore damaged, not
 * empty.
 */
#include "bk-bookied/journal/segment.h"
#include "base/file/dir.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/keyed_hash.h"
#include "bk-bookied/io/presence.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <isa-l/crc.h>
#include <limits.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define MAGIC 0x626b4a53 /* "bkJS" */
#define CHECKSUM_AT 48
#define COPIES 2

struct header {
	uint32_t version;
	uint64_t epoch;
	uint64_t base;
	uint8_t key[BATCH_KEY];
};

static uint32_t
header_checksum(uint8_t *p)
{
	return (~crc32_iscsi(p, CHECKSUM_AT, UINT32_MAX));
}

static void
header_put(uint8_t block[BATCH_BLOCK], const struct segment *s)
{
	memset(block, 0, BATCH_BLOCK);
	bk_be32_put(block, MAGIC);
	bk_be32_put(block + 4, s->version);
	bk_be64_put(block + 8, s->epoch);
	bk_be64_put(block + 16, s->size);
	bk_be64_put(block + 24, s->base);
	memcpy(block + 32, s->key, BATCH_KEY);
	bk_be32_put(block + CHECKSUM_AT, header_checksum(block));
}

static bool
header_get(uint8_t block[BATCH_BLOCK], struct header *h)
{
	if (bk_be32_get(block) != MAGIC ||
	    bk_be32_get(block + CHECKSUM_AT) != header_checksum(block))
		return (false);
	h->version = bk_be32_get(block + 4);
	h->epoch = bk_be64_get(block + 8);
	h->base = bk_be64_get(block + 24);
	memcpy(h->key, block + 32, BATCH_KEY);
	return (true);
}

void
segment_name(uint64_t epoch, char name[SEGMENT_NAME])
{
	(void)snprintf(name, SEGMENT_NAME, "journal.%016" PRIx64, epoch);
}

static void
unfinished_name(uint64_t epoch, char name[SEGMENT_NAME])
{
	(void)snprintf(name, SEGMENT_NAME, "journal.%016" PRIx64 ".new", epoch);
}

static struct segment *
segment_new(const char *dir, uint64_t epoch)
{
	struct segment *s = xcalloc(1, sizeof(*s));

	s->dir = dir;
	s->epoch = epoch;
	s->fd = -1;
	return (s);
}

void
segment_free(struct segment *s)
{
	if (s == NULL)
		return;
	disk_close(s->fd);
	sodium_memzero(s->key, sizeof(s->key));
	free(s);
}

void
segment_list_free(struct segment_list *list)
{
	struct segment *s;

	while ((s = TAILQ_FIRST(list)) != NULL) {
		TAILQ_REMOVE(list, s, link);
		segment_free(s);
	}
}

/* Reset the in-memory segment for a new use under the number `epoch`, and
 * generate a new random key for the MACs of its batches. */
static void
begin_epoch(struct segment *s, uint64_t epoch, uint64_t base)
{
	s->epoch = epoch;
	s->base = base;
	s->state = SEGMENT_USED;
	s->end = SEGMENT_BEGIN;
	s->last = 0;
	s->is_abandoned = false;
	randombytes_buf(s->key, sizeof(s->key));
}

/* Write both copies of the header and sync. If `one_by_one` is true, also sync
 * between the copies, so that a crash leaves one intact. A file that still has
 * a temporary name does not need that. */
static int
write_header(const struct segment *s, bool one_by_one)
{
	uint8_t block[BATCH_BLOCK];

	header_put(block, s);
	if (disk_write(s->fd, block, sizeof(block), 0) == -1)
		return (-1);
	if (one_by_one && disk_sync(s->fd) == -1)
		return (-1);
	if (disk_write(s->fd, block, sizeof(block), BATCH_BLOCK) == -1)
		return (-1);
	return (disk_sync(s->fd));
}

/* Create the file under its temporary name, fill it and write the headers. */
static int
make_file(struct segment *s, const char *unfinished, struct pace *pace,
    const atomic_bool *cancel)
{
	char path[PATH_MAX];

	if (disk_path(path, s->dir, unfinished) == -1)
		return (-1);
	s->fd = disk_open(path, O_RDWR | O_CREAT | O_TRUNC, 0600);
	if (s->fd == -1)
		return (-1);
	if (disk_fill(s->fd, s->size, pace, cancel) == -1)
		return (-1);
	return (write_header(s, false));
}

struct segment *
segment_create(const char *dir, uint64_t size, uint64_t epoch, uint64_t base,
    uint32_t version, struct pace *pace, const atomic_bool *cancel)
{
	char unfinished[SEGMENT_NAME], name[SEGMENT_NAME];
	struct segment *s = segment_new(dir, epoch);
	int error;

	begin_epoch(s, epoch, base);
	s->version = version;
	s->size = size & ~(uint64_t)(BATCH_BLOCK - 1);
	unfinished_name(epoch, unfinished);
	segment_name(epoch, name);
	if (make_file(s, unfinished, pace, cancel) == 0 &&
	    disk_rename(dir, unfinished, name) == 0)
		return (s);
	error = errno;
	/* If this removal fails, the next startup removes the temporary
	 * file. */
	(void)disk_remove(dir, unfinished);
	segment_free(s);
	errno = error;
	return (NULL);
}

int
segment_write(struct segment *s, const void *batch, size_t len, uint64_t offset)
{
	/* Leave O_DIRECT on after the write, because switching it for each
	 * batch would cost extra system calls. */
	if (!s->is_direct)
		disk_set_direct(s->fd, true);
	s->is_direct = true;
	return (disk_write(s->fd, batch, len, offset));
}

int
segment_recycle(struct segment *s, uint64_t epoch, uint64_t base)
{
	char old[SEGMENT_NAME], new[SEGMENT_NAME];

	segment_name(s->epoch, old);
	segment_name(epoch, new);
	begin_epoch(s, epoch, base);
	s->is_recycled = true;
	s->is_direct = false;
	disk_set_direct(s->fd, false);
	if (write_header(s, true) == -1)
		return (-1);
	return (disk_rename(s->dir, old, new));
}

uint32_t
segment_fingerprint(const struct segment *s)
{
	return (seeded_crc32c(0, s->key, sizeof(s->key)) | 1);
}

bool
segment_is_lost(const struct segment *s)
{
	char name[SEGMENT_NAME];

	segment_name(s->epoch, name);
	return (presence_is_lost(s->fd, s->dir, name, s->size));
}

int
segment_remove(struct segment *s)
{
	char name[SEGMENT_NAME], bad[SEGMENT_NAME + sizeof(FILENAME_BAD)];
	int rc, error;

	segment_name(s->epoch, name);
	(void)snprintf(bad, sizeof(bad), "%s" FILENAME_BAD, name);
	rc = s->is_damaged ? disk_rename(s->dir, name, bad) :
			     disk_remove(s->dir, name);
	error = errno;
	segment_free(s);
	errno = error;
	return (rc == -1 && error == ENOENT ? 0 : rc);
}

/* Functions that open existing segments. */

/* Parse a segment's file name and store its sequence number in *epoch. Set
 * *unfinished if the name is a temporary one. Return false if `name` is not a
 * segment's name. */
static bool
parse_name(const char *name, uint64_t *epoch, bool *unfinished)
{
	char want[SEGMENT_NAME];

	if (sscanf(name, "journal.%16" SCNx64, epoch) != 1)
		return (false);
	segment_name(*epoch, want);
	*unfinished = false;
	if (strcmp(name, want) == 0)
		return (true);
	unfinished_name(*epoch, want);
	*unfinished = true;
	return (strcmp(name, want) == 0);
}

static void
apply_header(struct segment *s, const struct header *h)
{
	s->state = SEGMENT_USED;
	s->base = h->base;
	s->end = SEGMENT_BEGIN;
	memcpy(s->key, h->key, BATCH_KEY);
}

/* Set s->state from the two copies of the header. The segment is in use if
 * either copy has the same epoch as the file name. */
static enum bk_status
read_header(struct segment *s, char why[SEGMENT_WHY])
{
	uint8_t blocks[COPIES][BATCH_BLOCK];
	struct header h;
	int i;

	s->state = SEGMENT_DAMAGED;
	for (i = 0; i < COPIES; i++) {
		if (disk_read(s->fd, blocks[i], BATCH_BLOCK,
			(uint64_t)i * BATCH_BLOCK) != BATCH_BLOCK)
			continue;
		if (!header_get(blocks[i], &h))
			continue;
		if (h.version > SEGMENT_VERSION) {
			(void)snprintf(why, SEGMENT_WHY,
			    "%s/journal.%016" PRIx64 ": format version "
			    "%" PRIu32 " is newer than this program "
			    "supports; upgrade bk-bookied",
			    s->dir, s->epoch, h.version);
			return (BK_ECONFIG);
		}
		s->version = h.version;
		if (h.epoch == s->epoch) {
			apply_header(s, &h);
			return (BK_OK);
		}
		s->state = SEGMENT_EMPTY;
		if (h.base > s->base)
			s->base = h.base;
	}
	return (BK_OK);
}

static enum bk_status
describe_errno(char why[SEGMENT_WHY], const char *dir, const char *name)
{
	(void)snprintf(why, SEGMENT_WHY, "%s%s%s: %s", dir,
	    *name != '\0' ? "/" : "", name, strerror(errno));
	return (errno == ENOMEM ? BK_ENOMEM : BK_ESYS);
}

static enum bk_status
open_segment(struct segment *s, const char *name, int flags,
    char why[SEGMENT_WHY])
{
	char path[PATH_MAX];
	struct stat st;

	if (disk_path(path, s->dir, name) == -1)
		return (describe_errno(why, s->dir, name));
	s->fd = disk_open(path, flags, 0);
	if (s->fd == -1 || fstat(s->fd, &st) == -1)
		return (describe_errno(why, s->dir, name));
	s->size = (uint64_t)st.st_size & ~(uint64_t)(BATCH_BLOCK - 1);
	return (read_header(s, why));
}

/* Insert s into the list, which is sorted by epoch. */
static enum bk_status
insert(struct segment_list *list, struct segment *s, char why[SEGMENT_WHY])
{
	struct segment *before = TAILQ_LAST(list, segment_list);

	while (before != NULL && before->epoch > s->epoch)
		before = TAILQ_PREV(before, segment_list, link);
	if (before == NULL) {
		TAILQ_INSERT_HEAD(list, s, link);
		return (BK_OK);
	}
	if (before->epoch == s->epoch) {
		(void)snprintf(why, SEGMENT_WHY,
		    "journal.%016" PRIx64 " exists in both %s and %s; "
		    "check for a copied or repeated journal directory",
		    s->epoch, before->dir, s->dir);
		return (BK_ECONFIG);
	}
	TAILQ_INSERT_AFTER(list, before, s, link);
	return (BK_OK);
}

static enum bk_status
scan_one(const char *dir, const char *name, struct segment_list *list,
    char why[SEGMENT_WHY])
{
	enum bk_status status;
	struct segment *s;
	bool unfinished;
	uint64_t epoch;

	if (!parse_name(name, &epoch, &unfinished))
		return (BK_OK);
	if (unfinished)
		return (disk_remove(dir, name) == 0 ?
			BK_OK :
			describe_errno(why, dir, name));
	s = segment_new(dir, epoch);
	status = open_segment(s, name, O_RDWR, why);
	if (status == BK_OK)
		status = insert(list, s, why);
	if (status != BK_OK)
		segment_free(s);
	return (status);
}

enum bk_status
segment_open(const char *dir, uint64_t epoch, struct segment **found,
    char why[SEGMENT_WHY])
{
	struct segment *s = segment_new(dir, epoch);
	char name[SEGMENT_NAME];
	enum bk_status status;

	segment_name(epoch, name);
	status = open_segment(s, name, O_RDONLY, why);
	if (status == BK_OK)
		*found = s;
	else
		segment_free(s);
	return (status);
}

bool
segment_is_name(const char *name, uint64_t *epoch)
{
	bool unfinished;

	return (parse_name(name, epoch, &unfinished) && !unfinished);
}

bool
segment_is_unfinished_name(const char *name, uint64_t *epoch)
{
	bool unfinished;

	return (parse_name(name, epoch, &unfinished) && unfinished);
}

enum bk_status
segment_scan(const char *dir, struct segment_list *list, char why[SEGMENT_WHY])
{
	enum bk_status status = BK_OK;
	DIR *d = opendir(dir);
	const char *name;
	int r = 0;

	if (d == NULL)
		return (describe_errno(why, dir, ""));
	while (status == BK_OK && (r = bk_dir_next(d, &name)) == 1)
		status = scan_one(dir, name, list, why);
	if (r == -1)
		status = describe_errno(why, dir, "");
	(void)closedir(d);
	return (status);
}
