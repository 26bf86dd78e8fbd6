/* sim_ledger.c - stores the ledgers of the bookie model in sorted arrays. */
#include "t/sim/sim_ledger.h"
#include "t/sim/sim.h"

#include "wire/bookie/batch.h"

#include <stdlib.h>
#include <string.h>

struct sim_ledger *
sim_ledger_of(const struct sim_ledgers *s, int64_t ledger_id)
{
	struct sim_ledger *l;

	SLIST_FOREACH(l, &s->list, link)
		if (l->ledger_id == ledger_id)
			return (l);
	return (NULL);
}

/* Return the index at which an entry is or would be inserted. */
static size_t
entry_index(const struct sim_ledger *l, int64_t entry_id)
{
	size_t low = 0, high = l->count;

	while (low < high) {
		size_t mid = (low + high) / 2;

		if (l->entries[mid].entry_id < entry_id)
			low = mid + 1;
		else
			high = mid;
	}
	return (low);
}

struct sim_entry *
sim_entry_of(const struct sim_ledger *l, int64_t entry_id)
{
	size_t i;

	if (l == NULL || l->count == 0)
		return (NULL);
	if (entry_id == -1)
		return (&l->entries[l->count - 1]);
	i = entry_index(l, entry_id);
	if (i == l->count || l->entries[i].entry_id != entry_id)
		return (NULL);
	return (&l->entries[i]);
}

struct sim_ledger *
sim_ledger_with_key(struct sim_ledgers *s, const struct bk_request *req)
{
	struct sim_ledger *l = sim_ledger_of(s, req->ledger_id);

	if (l != NULL)
		return (l->key_len == req->master_key.len &&
			    memcmp(l->key, req->master_key.data, l->key_len) ==
				0 ?
			l :
			NULL);
	l = sim_checked(calloc(1, sizeof(*l)));
	l->ledger_id = req->ledger_id;
	l->number = ++s->last;
	l->lac = -1;
	l->key_len = req->master_key.len;
	if (l->key_len > sizeof(l->key))
		abort();
	memcpy(l->key, req->master_key.data, l->key_len);
	SLIST_INSERT_HEAD(&s->list, l, link);
	return (l);
}

struct sim_entry *
sim_entry_put(struct sim_ledgers *s, struct sim_ledger *l, int64_t entry_id,
    struct bk_bytes entry)
{
	size_t i = entry_index(l, entry_id);

	s->last++;
	if (i < l->count && l->entries[i].entry_id == entry_id)
		return (NULL);
	if (l->count == l->capacity) {
		l->capacity = l->capacity * 2 + 16;
		l->entries = sim_checked(
		    realloc(l->entries, l->capacity * sizeof(*l->entries)));
	}
	memmove(&l->entries[i + 1], &l->entries[i],
	    (l->count - i) * sizeof(*l->entries));
	l->count++;
	l->entries[i] = (struct sim_entry){entry_id, s->last,
	    sim_checked(malloc(entry.len + 1)), entry.len, 0, -1};
	memcpy(l->entries[i].bytes, entry.data, entry.len);
	return (&l->entries[i]);
}

/* Append one batch that starts at `s`. Return the entry that follows it. */
static const struct sim_entry *
put_batch(const struct sim_entry *s, const struct sim_entry *end,
    struct bk_zstd *z, struct bk_buf *out)
{
	struct bk_batch_builder b = {0};
	struct bk_batch_entry e;
	int64_t batch = s->batch;

	for (; s < end && s->batch == batch; s++) {
		if (bk_batch_entry_parse((struct bk_bytes){s->bytes, s->len},
			s->time_ms, &e) != 0)
			abort();
		if (!bk_batch_fits(&b, &e))
			break;
		if (bk_batch_add(&b, &e) != 0)
			abort();
	}
	if (bk_batch_finish(&b, batch != -1 ? z : NULL, out) != 0)
		abort();
	bk_batch_builder_fini(&b);
	return (s);
}

void
sim_ledger_batches(const struct sim_ledger *l, const struct sim_entry *entry,
    const struct bk_request *req, struct bk_buf *out)
{
	const struct sim_entry *s = entry, *end = entry + 1;
	const struct sim_entry *all = l->entries + l->count;
	struct bk_zstd z = {0};

	while (s > l->entries && s->batch != -1 && s[-1].batch == s->batch)
		s--;
	while (end < all &&
	    (end->entry_id - entry->entry_id < req->max_count ||
		(end->batch != -1 && end->batch == end[-1].batch)))
		end++;
	while (s <= entry) {
		bk_buf_consume(out, bk_buf_len(out));
		s = put_batch(s, end, &z, out);
	}
	while (s < end && (int64_t)bk_buf_len(out) < req->max_size &&
	    s->len <= BK_BATCH_PAYLOAD_MAX)
		s = put_batch(s, end, &z, out);
	bk_zstd_fini(&z);
}

bool
sim_entry_drop(struct sim_ledger *l, int64_t entry_id)
{
	size_t i = entry_index(l, entry_id);

	if (i == l->count || l->entries[i].entry_id != entry_id)
		return (false);
	free(l->entries[i].bytes);
	memmove(&l->entries[i], &l->entries[i + 1],
	    (l->count - i - 1) * sizeof(*l->entries));
	l->count--;
	return (true);
}

static void
ledger_free(struct sim_ledger *l)
{
	size_t i;

	for (i = 0; i < l->count; i++)
		free(l->entries[i].bytes);
	free(l->entries);
	free(l);
}

void
sim_ledgers_cut(struct sim_ledgers *s, uint64_t cut)
{
	struct sim_ledger *l, *next;
	size_t i, kept;

	SLIST_FOREACH_SAFE(l, &s->list, link, next) {
		if (l->number > cut) {
			SLIST_REMOVE(&s->list, l, sim_ledger, link);
			ledger_free(l);
			continue;
		}
		if (l->fence > cut)
			l->fence = 0;
		for (i = kept = 0; i < l->count; i++) {
			if (l->entries[i].number > cut)
				free(l->entries[i].bytes);
			else
				l->entries[kept++] = l->entries[i];
		}
		l->count = kept;
	}
	s->last = cut;
}

void
sim_ledgers_restart(struct sim_ledgers *s)
{
	struct bk_entry_header h;
	struct sim_ledger *l;
	size_t i;

	SLIST_FOREACH(l, &s->list, link) {
		l->lac = -1;
		l->packet_len = 0;
		for (i = 0; i < l->count; i++)
			if (bk_entry_header_get((struct bk_bytes){l->entries[i]
								      .bytes,
						    l->entries[i].len},
				&h) == 0 &&
			    h.lac > l->lac)
				l->lac = h.lac;
	}
}

void
sim_ledgers_free(struct sim_ledgers *s)
{
	struct sim_ledger *l;

	while ((l = SLIST_FIRST(&s->list)) != NULL) {
		SLIST_REMOVE_HEAD(&s->list, link);
		ledger_free(l);
	}
}
