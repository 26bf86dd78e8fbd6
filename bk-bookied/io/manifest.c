/*
 * manifest.c - a table of checksummed records that are overwritten in place.
 *
 * Each slot has room for two records, and a change overwrites the older one, so
 * a torn write leaves the previous state. Slot 0 is the header. The layout is
 * in bk-disk(5).
 */
#include "bk-bookied/io/manifest.h"

#include "base/buf.h"
#include "base/xalloc.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/keyed_hash.h"
#include "bk-bookied/io/presence.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#define MAGIC 0x626b4d46 /* "bkMF" */
#define VERSION 1
#define RECORD ((size_t)32)
#define SLOT (2 * RECORD)
#define SEQUENCE_AT 24
#define CHECKSUM_AT 28
#define BLOCK_SLOTS ((uint32_t)(DISK_BLOCK / SLOT))
/* Adding an entry log must leave this many manifest slots free, so that journal
 * segments can still be added when the manifest cannot grow. */
#define SEGMENT_RESERVE 32

struct header {
	uint32_t sequence;
	uint32_t nslots;
	uint64_t generation;
	bool limbo;
};

struct manifest {
	pthread_mutex_t lock;
	int fd;
	bool has_failed; /* A sync failed, so no later sync can be trusted. */
	struct header header;
	struct manifest_file *files; /* Indexed by slot. */
	uint32_t nfiles;
	/* Hints that speed up searches of `files`. No slot below `first_free`
	 * is free. No file of a given kind has a number above highest[kind]. */
	uint32_t first_free;
	uint64_t highest[MANIFEST_LOG + 1];
};

static uint32_t
checksum(const uint8_t *record, uint32_t slot)
{
	return (seeded_crc32c(~slot, record, CHECKSUM_AT));
}

static void
finalize(uint8_t *record, uint32_t slot, uint32_t sequence)
{
	bk_be32_put(record + SEQUENCE_AT, sequence);
	bk_be32_put(record + CHECKSUM_AT, checksum(record, slot));
}

/* Return the newer valid record of the slot's two, or NULL if neither is valid.
 * `block` is the disk block that contains the slot. */
static const uint8_t *
current_record(const uint8_t *block, uint32_t slot)
{
	const uint8_t *a = block + slot % BLOCK_SLOTS * SLOT, *b = a + RECORD;
	bool has_a = bk_be32_get(a + CHECKSUM_AT) == checksum(a, slot);
	bool has_b = bk_be32_get(b + CHECKSUM_AT) == checksum(b, slot);

	if (has_a && has_b)
		has_a = bk_be32_get(a + SEQUENCE_AT) ==
		    bk_be32_get(b + SEQUENCE_AT) + 1;
	return (has_a ? a : has_b ? b : NULL);
}

static void
encode(const struct manifest_file *f, uint8_t *record)
{
	memset(record, 0, RECORD);
	record[0] = (uint8_t)f->kind;
	record[1] = f->is_damaged;
	record[2] = (uint8_t)(f->dir >> 8);
	record[3] = (uint8_t)f->dir;
	bk_be64_put(record + 4, f->number);
	bk_be32_put(record + 12, f->size);
	bk_be32_put(record + 16, f->seed);
	bk_be32_put(record + 20, f->last_batch);
}

static bool
decode(const uint8_t *record, uint32_t slot, struct manifest_file *f)
{
	if (record == NULL || record[0] > MANIFEST_LOG)
		return (false);
	*f = (struct manifest_file){
	    .kind = (enum manifest_kind)record[0],
	    .is_damaged = record[1] != 0,
	    .dir = (uint16_t)(record[2] << 8 | record[3]),
	    .number = bk_be64_get(record + 4),
	    .size = bk_be32_get(record + 12),
	    .seed = bk_be32_get(record + 16),
	    .last_batch = bk_be32_get(record + 20),
	    .slot = slot,
	    .sequence = bk_be32_get(record + SEQUENCE_AT),
	};
	return (true);
}

static int
fail(int error)
{
	errno = error;
	return (-1);
}

/* Extend the in-memory table by one disk block's worth of free slots, numbered
 * from `first`. */
static void
extend_table(struct manifest *m, uint32_t first)
{
	struct manifest_file *files = xreallocarray(m->files,
	    (size_t)first + BLOCK_SLOTS, sizeof(*files));

	m->files = files;
	for (uint32_t i = 0; i < BLOCK_SLOTS; i++)
		files[first + i] = (struct manifest_file){.slot = first + i};
}

static void
update_table(struct manifest *m, const struct manifest_file *f)
{
	m->nfiles -= m->files[f->slot].kind != MANIFEST_FREE;
	m->nfiles += f->kind != MANIFEST_FREE;
	m->files[f->slot] = *f;
	if (f->number > m->highest[f->kind])
		m->highest[f->kind] = f->number;
	if (f->kind == MANIFEST_FREE && f->slot < m->first_free)
		m->first_free = f->slot;
}

static uint32_t
find_slot(const struct manifest *m, enum manifest_kind kind, uint64_t number)
{
	if (number > m->highest[kind])
		return (0);
	for (uint32_t i = 1; i < m->header.nslots; i++)
		if (m->files[i].kind == kind && m->files[i].number == number)
			return (i);
	return (0);
}

static int
sync_file(struct manifest *m)
{
	m->has_failed = m->has_failed || disk_sync(m->fd) == -1;
	return (m->has_failed ? fail(EIO) : 0);
}

/* Write `record` over the older of the slot's two records. `current` is the
 * sequence number of the newer one. */
static int
write_next(const struct manifest *m, uint8_t *record, uint32_t slot,
    uint32_t current)
{
	finalize(record, slot, current + 1);
	return (disk_write(m->fd, record, RECORD,
	    slot * SLOT + (current + 1) % 2 * RECORD));
}

static int
write_record(const struct manifest *m, struct manifest_file *f)
{
	uint8_t record[RECORD];

	encode(f, record);
	return (write_next(m, record, f->slot, f->sequence++));
}

/* Encode the header into `record`, which must be zeroed. */
static void
encode_header(const struct header *h, uint8_t *record)
{
	bk_be32_put(record, MAGIC);
	bk_be32_put(record + 4, VERSION);
	bk_be64_put(record + 8, h->generation);
	bk_be32_put(record + 16, h->nslots);
	record[20] = h->limbo;
}

static int
write_header(struct manifest *m, struct header h)
{
	uint8_t record[RECORD] = {0};

	encode_header(&h, record);
	if (write_next(m, record, 0, h.sequence++) == -1 || sync_file(m) == -1)
		return (-1);
	m->header = h;
	return (0);
}

/* Append a block of free slots to the file. The block is synced before the
 * header's slot count includes it. */
static int
grow(struct manifest *m)
{
	struct header h = m->header;
	uint8_t block[DISK_BLOCK] = {0};

	extend_table(m, h.nslots);
	for (uint32_t i = 0; i < BLOCK_SLOTS; i++)
		finalize(block + i * SLOT, h.nslots + i, 0);
	if (disk_write(m->fd, block, sizeof(block), h.nslots * SLOT) == -1 ||
	    (h.nslots > 0 && sync_file(m) == -1))
		return (-1);
	h.nslots += BLOCK_SLOTS;
	return (write_header(m, h));
}

static int
decode_header(const uint8_t *record, struct header *h)
{
	if (record == NULL || bk_be32_get(record) != MAGIC)
		return (fail(EBADMSG));
	if (bk_be32_get(record + 4) > VERSION)
		return (fail(ENOTSUP));
	h->sequence = bk_be32_get(record + SEQUENCE_AT);
	h->generation = bk_be64_get(record + 8);
	h->nslots = bk_be32_get(record + 16);
	h->limbo = record[20] != 0;
	return (
	    h->nslots > 0 && h->nslots % BLOCK_SLOTS == 0 ? 0 : fail(EBADMSG));
}

static int
read_block(struct manifest *m, uint32_t first)
{
	uint8_t block[DISK_BLOCK];
	struct manifest_file f;
	ssize_t n = disk_read(m->fd, block, sizeof(block), first * SLOT);

	if (n != DISK_BLOCK)
		return (n == -1 && errno != EIO ? -1 : fail(EBADMSG));
	if ((first == 0 &&
		decode_header(current_record(block, 0), &m->header) == -1))
		return (-1);
	extend_table(m, first);
	for (uint32_t i = first == 0 ? 1 : 0; i < BLOCK_SLOTS; i++) {
		if (!decode(current_record(block, first + i), first + i, &f))
			return (fail(EBADMSG));
		update_table(m, &f);
	}
	return (0);
}

static struct manifest *
open_file(const char *dir, const char *name, int flags)
{
	struct manifest *m = xcalloc(1, sizeof(*m));
	char path[PATH_MAX];

	if (disk_path(path, dir, name) == -1 ||
	    (m->fd = disk_open(path, flags, 0600)) == -1) {
		free(m);
		return (NULL);
	}
	(void)pthread_mutex_init(&m->lock, NULL);
	m->first_free = 1;
	return (m);
}

struct manifest *
manifest_open(const char *dir)
{
	struct manifest *m = open_file(dir, FILENAME_MANIFEST, O_RDWR);
	uint32_t first = 0;

	while (m != NULL && read_block(m, first) == 0) {
		first += BLOCK_SLOTS;
		if (first == m->header.nslots)
			return (m);
	}
	manifest_close(m);
	return (NULL);
}

struct manifest *
manifest_create(const char *dir, bool limbo)
{
	const char *temporary = FILENAME_MANIFEST FILENAME_TEMPORARY;
	struct manifest *m =
	    open_file(dir, temporary, O_RDWR | O_CREAT | O_TRUNC);

	if (m == NULL)
		return (NULL);
	m->header.limbo = limbo;
	if (grow(m) == 0 && disk_rename(dir, temporary, FILENAME_MANIFEST) == 0)
		return (m);
	manifest_close(m);
	return (NULL);
}

void
manifest_close(struct manifest *m)
{
	int saved = errno;

	if (m == NULL)
		return;
	disk_close(m->fd);
	(void)pthread_mutex_destroy(&m->lock);
	free(m->files);
	free(m);
	errno = saved;
}

/* Lock the manifest and return true, or return false if `m` is NULL. */
static bool
lock(struct manifest *m)
{
	if (m != NULL)
		(void)pthread_mutex_lock(&m->lock);
	return (m != NULL);
}

/* Release the lock and return result. */
static int
unlock(struct manifest *m, int result)
{
	(void)pthread_mutex_unlock(&m->lock);
	return (result);
}

bool
manifest_next(struct manifest *m, struct manifest_file *f)
{
	if (!lock(m))
		return (false);
	while (f->slot + 1 < m->header.nslots) {
		*f = m->files[f->slot + 1];
		if (f->kind != MANIFEST_FREE)
			return (unlock(m, true));
	}
	return (unlock(m, false));
}

int
manifest_stage(struct manifest *m, struct manifest_file *f)
{
	uint32_t reserve = f->kind == MANIFEST_LOG ? SEGMENT_RESERVE : 0;

	if (!lock(m))
		return (0);
	f->slot = find_slot(m, f->kind, f->number);
	if (f->slot == 0) {
		if (1 + m->nfiles + reserve >= m->header.nslots &&
		    grow(m) == -1)
			return (unlock(m, -1));
		while (m->files[m->first_free].kind != MANIFEST_FREE)
			m->first_free++;
		f->slot = m->first_free;
	}
	f->sequence = m->files[f->slot].sequence;
	if (write_record(m, f) == -1)
		return (unlock(m, -1));
	update_table(m, f);
	return (unlock(m, 0));
}

int
manifest_sync(struct manifest *m)
{
	return (lock(m) ? unlock(m, sync_file(m)) : 0);
}

int
manifest_put(struct manifest *m, struct manifest_file *f)
{
	return (manifest_stage(m, f) == 0 ? manifest_sync(m) : -1);
}

int
manifest_remove(struct manifest *m, enum manifest_kind kind, uint64_t number)
{
	struct manifest_file unused = {0};

	if (!lock(m))
		return (0);
	unused.slot = find_slot(m, kind, number);
	if (unused.slot == 0)
		return (unlock(m, 0));
	unused.sequence = m->files[unused.slot].sequence;
	if (write_record(m, &unused) == -1 || sync_file(m) == -1)
		return (unlock(m, -1));
	update_table(m, &unused);
	return (unlock(m, 0));
}

/*
 * Skipping the sync is safe, because each manifest slot holds two versions of
 * its record. This function does not advance f->sequence, so it always
 * overwrites the same version. If the write is torn, the other version, which
 * was synced, remains valid.
 */
int
manifest_note_batch(struct manifest *m, const struct manifest_file *f,
    uint64_t offset)
{
	struct manifest_file updated = *f;

	updated.last_batch = (uint32_t)offset;
	return (m != NULL ? write_record(m, &updated) : 0);
}

uint64_t
manifest_generation(struct manifest *m)
{
	uint64_t generation;

	if (!lock(m))
		return (0);
	generation = m->header.generation;
	(void)unlock(m, 0);
	return (generation);
}

int
manifest_set_generation(struct manifest *m, uint64_t generation)
{
	struct header h;

	if (!lock(m))
		return (0);
	h = m->header;
	h.generation = generation;
	return (unlock(m, write_header(m, h)));
}

bool
manifest_limbo(struct manifest *m)
{
	return (lock(m) && unlock(m, m->header.limbo));
}

int
manifest_set_limbo(struct manifest *m, bool limbo)
{
	struct header h;

	if (!lock(m))
		return (0);
	h = m->header;
	h.limbo = limbo;
	return (unlock(m, m->header.limbo == limbo ? 0 : write_header(m, h)));
}

/* Functions that replace a lost manifest. */

static uint32_t
sequence_of(const struct manifest *m, uint32_t slot)
{
	return (slot == 0 ? m->header.sequence : m->files[slot].sequence);
}

/* Return whether the file's first block lacks a change that was written. That
 * block has the header and usually the journal segments, which change most. */
static bool
is_outdated(const struct manifest *m)
{
	uint8_t block[DISK_BLOCK];

	if (disk_read(m->fd, block, sizeof(block), 0) != DISK_BLOCK)
		return (false);
	for (uint32_t slot = 0; slot < BLOCK_SLOTS; slot++) {
		const uint8_t *record = current_record(block, slot);

		if (record == NULL ||
		    bk_be32_get(record + SEQUENCE_AT) < sequence_of(m, slot))
			return (true);
	}
	return (false);
}

bool
manifest_is_lost(struct manifest *m, const char *dir)
{
	return (lock(m) &&
	    unlock(m,
		presence_is_lost(m->fd, dir, FILENAME_MANIFEST,
		    m->header.nslots * SLOT) ||
		    is_outdated(m)));
}

int
manifest_restore(struct manifest *m, const char *dir)
{
	uint8_t *table;
	int r;

	if (!lock(m))
		return (0);
	table = xcalloc(m->header.nslots, SLOT);
	for (uint32_t slot = 0; slot < m->header.nslots; slot++) {
		uint32_t sequence = sequence_of(m, slot);
		uint8_t *record = table + slot * SLOT + sequence % 2 * RECORD;

		if (slot == 0)
			encode_header(&m->header, record);
		else
			encode(&m->files[slot], record);
		finalize(record, slot, sequence);
	}
	r = presence_write(m->fd, dir, FILENAME_MANIFEST,
	    (struct bk_bytes){table, m->header.nslots * SLOT});
	free(table);
	return (unlock(m, r));
}
