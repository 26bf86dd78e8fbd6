/*
 * memtable.c - an arena of chunks, with a hash table of references to entries.
 *
 * Eight consecutive entry ids of a ledger hash to the same cache line, so
 * sequential adds touch few cache lines. Collisions are resolved by linear
 * probing. Each slot stores 32 bits of the hash, so the table can grow without
 * reading the entries.
 *
 * The row "adds_small" of "make bench" needs this special table.
 */
#include "bk-bookied/table/memtable.h"

#include "base/xalloc.h"
#include "bk-bookied/io/heap.h"
#include "bk-bookied/table/memtable_sort.h"
#include "bk-bookied/table/spans.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#define UNIT 8
#define CHUNK POOL_CHUNK
#define CHUNK_UNITS ((uint32_t)(CHUNK / UNIT))
/* An entry that needs more bytes than this gets its own allocation instead of a
 * part of a chunk. */
#define BIG (CHUNK / 4)
/* Entries of this size soon fill a chunk, so its pages are faulted in together. */
#define POPULATE_MIN 8192
#define SLOTS_MIN 1024
#define NO_CHUNK UINT32_MAX
/* This many consecutive entry ids hash to slots in the same cache line. */
#define NEIGHBOURS 8
/*
 * The distance in slots between two probes of the hash table. Consecutive entry
 * ids usually fill runs of NEIGHBOURS slots, so the distance is large enough to
 * skip such a run. It is odd, so that probing reaches every slot.
 */
#define STRIDE (NEIGHBOURS + 1)
#define CACHE_LINE 64
/* Number of CPU cache lines to prefetch for one entry. This is enough for an
 * entry that holds a typical line of text. */
#define PREFETCH_LINES 4
/* Number of hash table slots to prefetch along a probe sequence. Most
 * insertions examine no more than this. */
#define PREFETCH_PROBES 6
#define PREFETCH_CELLS 8 /* How many entries ahead collect() prefetches. */

/* The widest range of entry ids that memtable_has_singles() searches. For a
 * wider range, it assumes a match. */
#define PROBES_MAX 65536

#define CELL_LEN 0x1fffffffU
#define CELL_BATCH (1U << 29)
#define CELL_DEAD (1U << 30)
#define CELL_STATE (1U << 31)

struct cell {
	/* Length of bytes[], ORed with the CELL_* flags. */
	uint32_t len;
	/* The location, for cell_at(), of the entry that was added to the same
	 * ledger just before this one. */
	uint32_t previous;
	int64_t time_ms;
	/* The stored entry, entry batch or encoded ledger state. Entries and
	 * batches start with their ledger id and entry id. */
	uint8_t bytes[];
};

struct chunk {
	uint8_t *data;
	/* Bytes of `data` in use. This may exceed CHUNK if `is_big` is true,
	 * which means that the chunk was allocated for one large entry. */
	size_t used;
	bool is_big;
};

struct slot {
	uint32_t tag;
	/* The location of the entry, for cell_at(), or 0 if the slot is
	 * free. */
	uint32_t ref;
};

struct memtable {
	struct memtable_pool *pool;
	uint32_t number;
	uint32_t base;
	struct chunk *chunks;
	size_t chunks_cap;
	uint32_t nchunks;
	/* Index of the chunk to which small entries are appended. */
	uint32_t filling;
	uint8_t *big; /* Memory reserved for the next entry larger than BIG. */
	size_t big_size;
	struct slot *slots;
	uint32_t nslots; /* Size of the hash table; a power of two. */
	uint32_t nentries;
	uint32_t nbatches;
	struct spans spans;
	bool has_rewrites;
	uint32_t nstates;
	size_t bytes;
	/* How much of `bytes` belongs to discarded entries. */
	size_t discarded;
};

struct memtable *
memtable_new(struct memtable_pool *pool, uint32_t number, uint32_t base)
{
	struct memtable *m = xcalloc(1, sizeof(*m));

	m->pool = pool;
	m->number = number;
	m->base = base;
	m->filling = NO_CHUNK;
	m->nslots = pool->slots > SLOTS_MIN ? pool->slots : SLOTS_MIN;
	m->slots = xcalloc(m->nslots, sizeof(*m->slots));
	m->bytes = m->nslots * sizeof(*m->slots);
	return (m);
}

uint32_t
memtable_base_first(void)
{
	return (CHUNK_UNITS);
}

void
memtable_free(struct memtable *m)
{
	if (m == NULL)
		return;
	for (uint32_t i = 0; i < m->nchunks; i++) {
		if (m->chunks[i].is_big)
			free(m->chunks[i].data);
		else if (m->chunks[i].data != NULL)
			pool_give(m->pool, m->chunks[i].data);
	}
	m->pool->slots = m->nslots;
	spans_fini(&m->spans);
	free(m->big);
	free(m->chunks);
	free(m->slots);
	free(m);
}

uint32_t
memtable_number(const struct memtable *m)
{
	return (m->number);
}

void
memtable_renumber(struct memtable *m, uint32_t number)
{
	assert(memtable_count(m) == 0);
	m->number = number;
}

uint32_t
memtable_end(const struct memtable *m)
{
	return (m->base + m->nchunks * CHUNK_UNITS);
}

size_t
memtable_bytes(const struct memtable *m)
{
	return (m->bytes + m->spans.bytes);
}

size_t
memtable_discarded(const struct memtable *m)
{
	return (m->discarded);
}

size_t
memtable_count(const struct memtable *m)
{
	return ((size_t)m->nentries + m->nbatches + m->nstates);
}

/* Functions that allocate memory for entries and ledger states. */

static struct cell *
cell_at(const struct memtable *m, uint32_t ref)
{
	uint32_t at = ref - m->base;

	/* The cast is safe, because every cell is aligned to UNIT bytes. */
	return ((struct cell *)(void *)(m->chunks[at / CHUNK_UNITS].data +
	    (size_t)(at % CHUNK_UNITS) * UNIT));
}

static size_t
cell_size(uint32_t len)
{
	return (
	    (sizeof(struct cell) + (len & CELL_LEN) + UNIT - 1) / UNIT * UNIT);
}

static void
reserve_big(struct memtable *m, size_t size)
{
	uint8_t *big;

	XARRAY_RESERVE(m->chunks, m->chunks_cap, m->nchunks + size / CHUNK + 1);
	big = xrealloc(m->big, size);
	m->big = big;
	m->big_size = size;
}

/* Reserve size bytes, so that the next cell_new() cannot fail. */
static int
reserve(struct memtable *m, size_t size)
{
	uint8_t *data;

	if (size > BIG) {
		reserve_big(m, size);
		return (0);
	}
	if (m->filling != NO_CHUNK &&
	    m->chunks[m->filling].used + size <= CHUNK)
		return (0);
	XARRAY_RESERVE(m->chunks, m->chunks_cap, m->nchunks + 1);
	data = pool_take(m->pool, m->nchunks);
	if (data == NULL)
		return (-1);
	if (size >= POPULATE_MIN)
		heap_populate(data, CHUNK);
	m->filling = m->nchunks++;
	m->chunks[m->filling] = (struct chunk){.data = data};
	return (0);
}

/* Append the buffer of a large entry, allocated by reserve_big(), to m->chunks,
 * and return the entry's reference (its arena offset). cell_at() assumes that
 * each element of m->chunks covers CHUNK bytes, so a larger buffer is followed
 * by empty placeholder elements. */
static uint32_t
place_big(struct memtable *m)
{
	uint32_t first = m->nchunks;
	size_t at;

	for (at = 0; at < m->big_size; at += CHUNK)
		m->chunks[m->nchunks++] = (struct chunk){0};
	m->chunks[first] = (struct chunk){m->big, m->big_size, true};
	m->bytes += m->big_size;
	m->big = NULL;
	return (m->base + first * CHUNK_UNITS);
}

static uint32_t
place_small(struct memtable *m, size_t size)
{
	struct chunk *c = &m->chunks[m->filling];
	uint32_t ref;

	ref = m->base + m->filling * CHUNK_UNITS + (uint32_t)(c->used / UNIT);
	c->used += size;
	m->bytes += size;
	return (ref);
}

/* Copy an entry or a ledger state into the space that reserve() set aside.
 * Return the reference with which cell_at() finds the copy. */
static uint32_t
cell_new(struct memtable *m, struct bk_bytes bytes, uint32_t bits,
    uint32_t previous)
{
	size_t size = cell_size((uint32_t)bytes.len);
	struct cell *cell;
	uint32_t ref;

	ref = size > BIG ? place_big(m) : place_small(m, size);
	cell = cell_at(m, ref);
	cell->len = (uint32_t)bytes.len | bits;
	cell->previous = previous;
	memcpy(cell->bytes, bytes.data, bytes.len);
	return (ref);
}

/* Functions that maintain and search the hash table. */

static uint32_t
tag_of(const struct memtable *m, int64_t ledger_id, int64_t entry_id)
{
	uint64_t id = (uint64_t)entry_id;
	uint64_t hash;

	hash = keyed_hash2(&m->pool->hash_key, (uint64_t)ledger_id,
	    id / NEIGHBOURS);
	return (((uint32_t)hash & ~(NEIGHBOURS - 1U)) |
	    (uint32_t)(id % NEIGHBOURS));
}

static bool
is_entry(const struct cell *cell, int64_t ledger_id, int64_t entry_id)
{
	return ((int64_t)bk_be64_get(cell->bytes) == ledger_id &&
	    (int64_t)bk_be64_get(cell->bytes + 8) == entry_id &&
	    (cell->len & CELL_DEAD) == 0);
}

/* Return the entry's slot, or the free slot in which it would be stored. */
static uint32_t
probe(const struct memtable *m, uint32_t tag, int64_t ledger_id,
    int64_t entry_id)
{
	uint32_t mask = m->nslots - 1;
	uint32_t i;

	for (i = tag & mask; m->slots[i].ref != 0; i = (i + STRIDE) & mask)
		if (m->slots[i].tag == tag &&
		    is_entry(cell_at(m, m->slots[i].ref), ledger_id, entry_id))
			break;
	return (i);
}

static void
slots_resize(struct memtable *m, uint32_t n)
{
	struct slot *slots;
	uint32_t j;

	slots = xcalloc(n, sizeof(*slots));
	if (m->pool->is_bulk)
		heap_prefer_huge(slots, n * sizeof(*slots));
	for (uint32_t i = 0; i < m->nslots; i++) {
		if (m->slots[i].ref == 0)
			continue;
		j = m->slots[i].tag & (n - 1);
		while (slots[j].ref != 0)
			j = (j + STRIDE) & (n - 1);
		slots[j] = m->slots[i];
	}
	free(m->slots);
	m->slots = slots;
	m->bytes -= m->nslots * sizeof(*slots);
	m->bytes += n * sizeof(*slots);
	m->nslots = n;
}

void
memtable_trim(struct memtable *m)
{
	uint32_t n = SLOTS_MIN;

	pool_empty(m->pool);
	while (n < m->nslots && n / 4 < m->nentries)
		n *= 2;
	/*
	 * Ignore a failure to shrink the hash table; the larger table stays in
	 * use.
	 */
	if (n < m->nslots)
		slots_resize(m, n);
	m->pool->slots = m->nslots;
}

enum memtable_status
memtable_prepare(struct memtable *m, int64_t ledger_id, int64_t entry_id,
    size_t len, struct memtable_slot *target)
{
	/* Prefetch the slots of the ledger's next entry ids. Do not move this
	 * loop into a static function: GCC would find no side effect in that
	 * function and remove the call. */
	if (entry_id % NEIGHBOURS == NEIGHBOURS - 1 && entry_id < INT64_MAX) {
		uint32_t at = tag_of(m, ledger_id, entry_id + 1);

		for (int i = 0; i < PREFETCH_PROBES; i++, at += NEIGHBOURS)
			__builtin_prefetch(&m->slots[at & (m->nslots - 1)], 1);
	}
	target->tag = tag_of(m, ledger_id, entry_id);
	target->slot = probe(m, target->tag, ledger_id, entry_id);
	if (m->slots[target->slot].ref != 0)
		return (MEMTABLE_EXISTS);
	if (m->nentries >= m->nslots / 3 * 2) {
		slots_resize(m, m->nslots * 2);
		target->slot = probe(m, target->tag, ledger_id, entry_id);
	}
	if (reserve(m, cell_size((uint32_t)len)) == -1)
		return (MEMTABLE_ENOMEM);
	return (MEMTABLE_FREE);
}

uint32_t
memtable_put(struct memtable *m, const struct memtable_slot *target,
    struct bk_bytes entry, int64_t time_ms, uint32_t previous)
{
	uint32_t ref = cell_new(m, entry, 0, previous);

	cell_at(m, ref)->time_ms = time_ms;
	m->slots[target->slot] = (struct slot){target->tag, ref};
	m->nentries++;
	return (ref);
}

void
memtable_overwrite(struct memtable *m, const struct memtable_slot *target,
    struct bk_bytes entry, int64_t time_ms)
{
	struct cell *cell = cell_at(m, m->slots[target->slot].ref);

	if (cell->len != entry.len)
		return;
	memcpy(cell->bytes, entry.data, entry.len);
	cell->time_ms = time_ms;
}

int
memtable_prepare_batch(struct memtable *m, const struct bk_batch_header *h)
{
	spans_reserve(&m->spans, h->ledger_id);
	return (reserve(m, cell_size(h->size)));
}

uint32_t
memtable_put_batch(struct memtable *m, const struct bk_batch_header *h,
    struct bk_bytes batch, uint32_t previous)
{
	struct span span = {h->first, h->last,
	    cell_new(m, batch, CELL_BATCH, previous)};

	spans_add(&m->spans, h->ledger_id, &span);
	m->nbatches++;
	return (span.ref);
}

void
memtable_note_rewrite(struct memtable *m)
{
	m->has_rewrites = true;
}

bool
memtable_has_rewrites(const struct memtable *m)
{
	return (m->has_rewrites);
}

int
memtable_prepare_state(struct memtable *m, size_t len)
{
	return (reserve(m, cell_size((uint32_t)len)));
}

void
memtable_put_state(struct memtable *m, struct bk_bytes state)
{
	(void)cell_new(m, state, CELL_STATE, 0);
	m->nstates++;
}

static struct bk_bytes
bytes_of(const struct cell *cell)
{
	struct bk_bytes bytes = {cell->bytes, cell->len & CELL_LEN};

	return (bytes);
}

static uint32_t
find_single(const struct memtable *m, int64_t ledger_id, int64_t entry_id)
{
	uint32_t tag = tag_of(m, ledger_id, entry_id);

	return (m->slots[probe(m, tag, ledger_id, entry_id)].ref);
}

uint32_t
memtable_find(const struct memtable *m, int64_t ledger_id, int64_t entry_id)
{
	uint32_t ref = find_single(m, ledger_id, entry_id);

	return (ref != 0 ?
		ref :
		spans_find(&m->spans, ledger_id, entry_id, entry_id));
}

bool
memtable_has_singles(const struct memtable *m, int64_t ledger_id, int64_t first,
    int64_t last)
{
	if (m->nentries == 0)
		return (false);
	if (last - first >= PROBES_MAX)
		return (true);
	for (int64_t i = 0; i <= last - first; i++)
		if (find_single(m, ledger_id, first + i) != 0)
			return (true);
	return (false);
}

bool
memtable_overlaps(const struct memtable *m, int64_t ledger_id, int64_t first,
    int64_t last)
{
	return (spans_find(&m->spans, ledger_id, first, last) != 0 ||
	    memtable_has_singles(m, ledger_id, first, last));
}

void
memtable_prefetch(const struct memtable *m, int64_t ledger_id, int64_t entry_id)
{
	uint32_t tag = tag_of(m, ledger_id, entry_id);

	__builtin_prefetch(&m->slots[tag & (m->nslots - 1)], 1);
}

void
memtable_prefetch_item(const struct memtable *m, uint32_t ref)
{
	uintptr_t cell = (uintptr_t)cell_at(m, ref);

	for (uintptr_t i = 0; i < PREFETCH_LINES; i++)
		__builtin_prefetch((const void *)(cell + i * CACHE_LINE));
}

bool
memtable_holds(const struct memtable *m, uint32_t ref)
{
	return (ref - m->base < m->nchunks * CHUNK_UNITS);
}

struct bk_bytes
memtable_at(const struct memtable *m, uint32_t ref)
{
	const struct cell *cell = cell_at(m, ref);

	if (cell->len & CELL_DEAD)
		return ((struct bk_bytes){0});
	return (bytes_of(cell));
}

bool
memtable_is_batch(const struct memtable *m, uint32_t ref)
{
	return ((cell_at(m, ref)->len & CELL_BATCH) != 0);
}

int64_t
memtable_time(const struct memtable *m, uint32_t ref)
{
	return (cell_at(m, ref)->time_ms);
}

uint32_t
memtable_previous(const struct memtable *m, uint32_t ref)
{
	return (cell_at(m, ref)->previous);
}

void
memtable_discard(struct memtable *m, uint32_t ref)
{
	struct cell *cell = cell_at(m, ref);

	m->discarded += cell_size(cell->len);
	cell->len |= CELL_DEAD;
	if (cell->len & CELL_BATCH)
		spans_clear(&m->spans, (int64_t)bk_be64_get(cell->bytes));
}

/* Functions that list the contents in sorted order for a flush. */

/* List the memtable's entries in `items` if `bits` is 0, or its ledger states
 * if `bits` is CELL_STATE. Return the number of items. They are in insertion
 * order, except for items larger than BIG. */
static size_t
collect(const struct memtable *m, uint32_t bits, struct memtable_item *items)
{
	const struct cell *cell;
	size_t n = 0;
	size_t at;
	uint32_t ref;

	for (uint32_t i = 0; i < m->nchunks; i++) {
		for (at = 0; at < m->chunks[i].used;
		     at += cell_size(cell->len)) {
			ref = m->base + i * CHUNK_UNITS + (uint32_t)(at / UNIT);
			cell = cell_at(m, ref);
			/* Prefetch a later item, on the guess that the next
			 * items have the same size as this one. */
			__builtin_prefetch((const uint8_t *)cell +
			    PREFETCH_CELLS * cell_size(cell->len));
			if ((cell->len & (CELL_DEAD | CELL_STATE)) != bits)
				continue;
			items[n].ledger_id = bk_be64_get(cell->bytes);
			items[n].entry_id = bits == CELL_STATE ?
			    0 :
			    bk_be64_get(cell->bytes + 8);
			items[n++].ref = ref;
		}
	}
	return (n);
}

static void
list_sorted(const struct memtable *m, uint32_t bits, size_t max,
    struct memtable_item **items, size_t *n)
{
	struct memtable_item *a, *b;

	a = xmalloc((max + 1) * sizeof(*a));
	b = xmalloc((max + 1) * sizeof(*b));
	*n = collect(m, bits, a);
	*items = memtable_sort(a, b, *n);
	free(*items == a ? b : a);
}

void
memtable_entries(const struct memtable *m, struct memtable_item **items,
    size_t *n)
{
	list_sorted(m, 0, (size_t)m->nentries + m->nbatches, items, n);
}

void
memtable_states(const struct memtable *m, struct memtable_item **items,
    size_t *n)
{
	struct memtable_item *all;
	size_t kept = 0;

	list_sorted(m, CELL_STATE, m->nstates, items, n);
	all = *items;
	for (size_t i = 0; i < *n; i++)
		if (i + 1 == *n || all[i].ledger_id != all[i + 1].ledger_id)
			all[kept++] = all[i];
	*n = kept;
}
