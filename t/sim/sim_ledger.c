/* sim_ledger.c - stores the ledgers of the bookie model in sorted arrays. */
#include "t/sim/sim_ledger.h"
#include "t/sim/sim.h"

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

void
sim_entry_put(struct sim_ledgers *s, struct sim_ledger *l, int64_t entry_id,
    struct bk_bytes entry)
{
	size_t i = entry_index(l, entry_id);

	s->last++;
	if (i < l->count && l->entries[i].entry_id == entry_id)
		return;
	if (l->count == l->capacity) {
		l->capacity = l->capacity * 2 + 16;
		l->entries = sim_checked(
		    realloc(l->entries, l->capacity * sizeof(*l->entries)));
	}
	memmove(&l->entries[i + 1], &l->entries[i],
	    (l->count - i) * sizeof(*l->entries));
	l->count++;
	l->entries[i] = (struct sim_entry){entry_id, s->last,
	    sim_checked(malloc(entry.len + 1)), entry.len};
	memcpy(l->entries[i].bytes, entry.data, entry.len);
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
