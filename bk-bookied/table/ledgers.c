/*
 * ledgers.c - the ledger table, implemented with extendible hashing.
 *
 * The top bits of a ledger's hash select a directory element, which points to a
 * segment. The low bits select the slot in that segment at which linear probing
 * starts. A full segment is split in two according to the next bit of the hash.
 * If the directory is too small to use that bit, the directory is doubled
 * first.
 *
 * The slots hold the ledgers themselves, and no add waits for a rehash of the
 * whole table. The rows "ledgers" and "sizes" of "make bench" need that.
 */
#include "bk-bookied/table/ledgers.h"

#include "base/xalloc.h"
#include "bk-bookied/io/keyed_hash.h"

#include <errno.h>
#include <sodium.h>
#include <stdckdint.h>
#include <stdlib.h>
#include <string.h>

#define SEGMENT_SLOTS 1024
/* The hash table consists of segments of SEGMENT_SLOTS slots. A segment is
 * split in two when it holds this many ledgers. */
#define SEGMENT_FULL 800
/* The directory, an array of pointers to the hash table's segments, has at most
 * 2^DEPTH_MAX elements. */
#define DEPTH_MAX 26
#define LAC_IN_EXTRA INT32_MIN
#define CACHE_LINE 64

struct segment {
	/* Number of leading hash bits that all ledgers in the segment share. */
	unsigned depth;
	unsigned n;
	alignas(CACHE_LINE) struct ledger slots[SEGMENT_SLOTS];
};

struct ledgers {
	struct segment **directory;
	/* The array `directory` has 1 << depth elements, and is indexed by the
	 * top `depth` bits of a ledger's hash. */
	unsigned depth;
	size_t n;
	struct hash_key hash_key;
	struct keys *keys;
	struct ledger_extra *extra;
	/* The initial value of a new ledger's `changed` field. This journal
	 * position is already durable, so responses about the ledger need not
	 * wait for a sync. */
	uint32_t initial_changed;
};

static struct segment *
segment_new(unsigned depth)
{
	struct segment *s;

	s = xnonnull(aligned_alloc(CACHE_LINE, sizeof(*s)));
	memset(s, 0, sizeof(*s));
	s->depth = depth;
	for (unsigned i = 0; i < SEGMENT_SLOTS; i++)
		s->slots[i].id = -1;
	return (s);
}

struct ledgers *
ledgers_new(void)
{
	struct ledgers *t = xcalloc(1, sizeof(*t));

	randombytes_buf(&t->hash_key, sizeof(t->hash_key));
	t->keys = keys_new();
	t->directory = xcalloc(1, sizeof(struct segment *));
	t->directory[0] = segment_new(0);
	return (t);
}

void
ledgers_free(struct ledgers *t)
{
	struct ledger_extra *extra, *next;
	struct segment *last = NULL;

	if (t == NULL)
		return;
	HASH_ITER(hh, t->extra, extra, next) {
		HASH_DEL(t->extra, extra);
		free(extra);
	}
	/* Free each segment once. Directory elements that point to the same
	 * segment are adjacent. */
	for (size_t i = 0; t->directory != NULL && i < (size_t)1 << t->depth;
	     i++) {
		if (t->directory[i] != last) {
			last = t->directory[i];
			free(last);
		}
	}
	free(t->directory);
	keys_free(t->keys);
	free(t);
}

static inline size_t
directory_index(const struct ledgers *t, uint64_t hash)
{
	return (t->depth == 0 ? 0 : (size_t)(hash >> (64 - t->depth)));
}

static inline unsigned
slot_of(uint64_t hash)
{
	return ((unsigned)hash & (SEGMENT_SLOTS - 1));
}

static inline unsigned
next_slot(unsigned i)
{
	return ((i + 1) & (SEGMENT_SLOTS - 1));
}

struct ledger *
ledgers_find(const struct ledgers *t, int64_t id)
{
	uint64_t hash = keyed_hash(&t->hash_key, (uint64_t)id);
	struct segment *s = t->directory[directory_index(t, hash)];
	unsigned i;

	for (i = slot_of(hash); s->slots[i].id != -1; i = next_slot(i))
		if (s->slots[i].id == id)
			return (&s->slots[i]);
	return (NULL);
}

static struct ledger *
segment_add(struct segment *s, uint64_t hash)
{
	unsigned i;

	for (i = slot_of(hash); s->slots[i].id != -1; i = next_slot(i))
		continue;
	s->n++;
	return (&s->slots[i]);
}

static void
directory_double(struct ledgers *t)
{
	size_t n = (size_t)1 << t->depth;
	struct segment **directory;

	directory = xmalloc(2 * n * sizeof(struct segment *));
	for (size_t i = 0; i < n; i++)
		directory[2 * i] = directory[2 * i + 1] = t->directory[i];
	free(t->directory);
	t->directory = directory;
	t->depth++;
}

/* Split the hash table segment t->directory[index] in two, and distribute its
 * ledgers by the next bit of their hashes. */
static void
split(struct ledgers *t, size_t index)
{
	struct segment *s = t->directory[index];
	struct segment *low, *high;
	size_t span, first;
	uint64_t hash;

	low = segment_new(s->depth + 1);
	high = segment_new(s->depth + 1);
	for (unsigned i = 0; i < SEGMENT_SLOTS; i++) {
		if (s->slots[i].id == -1)
			continue;
		hash = keyed_hash(&t->hash_key, (uint64_t)s->slots[i].id);
		*segment_add(hash >> (63 - s->depth) & 1 ? high : low, hash) =
		    s->slots[i];
	}
	span = (size_t)1 << (t->depth - s->depth);
	first = index & ~(span - 1);
	for (size_t i = 0; i < span; i++)
		t->directory[first + i] = i < span / 2 ? low : high;
	free(s);
}

struct ledger *
ledgers_add(struct ledgers *t, int64_t id)
{
	uint64_t hash = keyed_hash(&t->hash_key, (uint64_t)id);
	struct segment *s;
	struct ledger *l;

	while (
	    (s = t->directory[directory_index(t, hash)])->n >= SEGMENT_FULL) {
		if (s->depth == t->depth) {
			if (t->depth == DEPTH_MAX) {
				errno = ENOMEM;
				return (NULL);
			}
			directory_double(t);
		}
		split(t, directory_index(t, hash));
	}
	l = segment_add(s, hash);
	*l = (struct ledger){.id = id,
	    .last_entry = -1,
	    .changed = t->initial_changed};
	t->n++;
	return (l);
}

/* Delete the ledger in slot `hole`. Later ledgers of the same probe sequence
 * move back, so that linear probing still finds them. */
static void
segment_drop(const struct ledgers *t, struct segment *s, unsigned hole)
{
	unsigned i, home;

	for (i = next_slot(hole); s->slots[i].id != -1; i = next_slot(i)) {
		home =
		    slot_of(keyed_hash(&t->hash_key, (uint64_t)s->slots[i].id));
		/* Do not move a ledger to a slot before the one at which its
		 * probe sequence starts. */
		if (((i - home) & (SEGMENT_SLOTS - 1)) <
		    ((i - hole) & (SEGMENT_SLOTS - 1)))
			continue;
		s->slots[hole] = s->slots[i];
		hole = i;
	}
	s->slots[hole].id = -1;
	s->n--;
}

static void
extra_free(struct ledgers *t, struct ledger *l, struct ledger_extra *extra)
{
	HASH_DEL(t->extra, extra);
	free(extra);
	l->extra = 0;
}

void
ledgers_drop(struct ledgers *t, struct ledger *l)
{
	struct segment *s;

	if (l->extra)
		extra_free(t, l, ledgers_extra(t, l));
	keys_unref(t->keys, l->key);
	s = t->directory[directory_index(t,
	    keyed_hash(&t->hash_key, (uint64_t)l->id))];
	segment_drop(t, s, (unsigned)(l - s->slots));
	t->n--;
}

size_t
ledgers_count(const struct ledgers *t)
{
	return (t->n);
}

void
ledgers_each(const struct ledgers *t, void (*fn)(void *arg, struct ledger *l),
    void *arg)
{
	struct segment *last = NULL;

	for (size_t i = 0; i < (size_t)1 << t->depth; i++) {
		if (t->directory[i] == last)
			continue;
		last = t->directory[i];
		for (unsigned j = 0; j < SEGMENT_SLOTS; j++)
			if (last->slots[j].id != -1)
				fn(arg, &last->slots[j]);
	}
}

struct keys *
ledgers_keys(const struct ledgers *t)
{
	return (t->keys);
}

int
ledgers_set_key(struct ledgers *t, struct ledger *l, struct bk_bytes key)
{
	uint32_t number = keys_ref(t->keys, key);

	if (number == 0)
		return (-1);
	keys_unref(t->keys, l->key);
	l->key = number & KEYS_MAX;
	return (0);
}

void
ledgers_drop_key(struct ledgers *t, struct ledger *l)
{
	keys_unref(t->keys, l->key);
	l->key = 0;
}

struct ledger_extra *
ledgers_extra(const struct ledgers *t, const struct ledger *l)
{
	struct ledger_extra *extra = NULL;

	if (l->extra)
		HASH_FIND(hh, t->extra, &l->id, sizeof(l->id), extra);
	return (extra);
}

struct ledger_extra *
ledgers_extra_create(struct ledgers *t, struct ledger *l)
{
	struct ledger_extra *extra = ledgers_extra(t, l);

	if (extra != NULL)
		return (extra);
	extra = xcalloc(1, sizeof(*extra));
	extra->id = l->id;
	extra->lac = -1;
	HASH_ADD(hh, t->extra, id, sizeof(extra->id), extra);
	l->extra = 1;
	return (extra);
}

void
ledgers_extra_trim(struct ledgers *t, struct ledger *l)
{
	struct ledger_extra *extra = ledgers_extra(t, l);

	if (extra != NULL && extra->min_log == 0 && extra->packet_len == 0 &&
	    extra->order.max_ms == 0 && extra->fenced_until == 0 &&
	    l->lac_gap != LAC_IN_EXTRA)
		extra_free(t, l, extra);
}

int64_t
ledgers_lac(const struct ledgers *t, const struct ledger *l)
{
	const struct ledger_extra *extra;

	if (l->lac_gap != LAC_IN_EXTRA)
		return (l->last_entry - l->lac_gap);
	extra = ledgers_extra(t, l);
	return (extra != NULL ? extra->lac : -1);
}

/* Store the LAC as its distance from last_entry, or in struct ledger_extra if
 * that distance does not fit in 32 bits. */
static void
put_lac(struct ledgers *t, struct ledger *l, int64_t lac)
{
	struct ledger_extra *extra;
	int64_t gap;

	if (!ckd_sub(&gap, l->last_entry, lac) && gap > INT32_MIN &&
	    gap <= INT32_MAX) {
		l->lac_gap = (int32_t)gap;
		return;
	}
	/* If the allocation below fails, ledgers_lac() returns -1. That is
	 * safe, because clients treat a bookie's LAC only as a lower bound. */
	l->lac_gap = LAC_IN_EXTRA;
	extra = ledgers_extra_create(t, l);
	extra->lac = lac;
}

bool
ledgers_raise_lac(struct ledgers *t, struct ledger *l, int64_t lac)
{
	if (lac <= ledgers_lac(t, l))
		return (false);
	put_lac(t, l, lac);
	return (true);
}

void
ledgers_raise_last(struct ledgers *t, struct ledger *l, int64_t entry_id)
{
	int64_t lac;

	if (entry_id <= l->last_entry)
		return;
	lac = ledgers_lac(t, l);
	l->last_entry = entry_id;
	put_lac(t, l, lac);
}

struct age {
	uint64_t filling, synced;
};

static void
age(void *arg, struct ledger *l)
{
	const struct age *a = arg;

	if (ledger_changed_at(l, a->filling) <= a->synced)
		l->changed = (uint32_t)a->synced;
}

void
ledgers_age(struct ledgers *t, uint64_t filling, uint64_t synced)
{
	struct age a = {filling, synced};

	ledgers_each(t, age, &a);
	t->initial_changed = (uint32_t)synced;
}
