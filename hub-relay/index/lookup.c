/* lookup.c - finds one message in the index and reads its log entry. */
#include "hub-relay/index/lookup.h"

static void
on_entry(void *arg, enum bk_status status, const struct log_entry *entry)
{
	struct lookup *l = arg;

	l->read = NULL;
	if (status == BK_OK)
		status = entry_open(&l->reader, entry->payload);
	else if (status == BK_ENOENTRY)
		status = BK_OK;
	l->done(l, status);
}

static void
on_hits(void *arg, enum bk_status status, const struct index_hit *hits,
    size_t n)
{
	struct lookup *l = arg;

	if (n == 0) {
		l->done(l, status);
		return;
	}
	l->hit = hits[0];
	l->read = log_read(l->log, l->hit.pos, on_entry, l);
}

void
lookup_start(struct lookup *l, uint64_t id)
{
	lookup_fini(l);
	l->id = id;
	l->reader.left = 0;
	l->walk = index_walk_new(l->index, l->topic, id);
	index_walk_next(l->walk, on_hits, l);
}

bool
lookup_next(struct lookup *l, struct record *m)
{
	while (l->reader.left > 0 && entry_next(&l->reader, m) == BK_OK)
		if (m->type == REC_MSG && m->topic == l->topic &&
		    m->id >= l->id)
			return (true);
	return (false);
}

void
lookup_fini(struct lookup *l)
{
	log_read_cancel(l->read);
	index_walk_free(l->walk);
	l->read = NULL;
	l->walk = NULL;
}
