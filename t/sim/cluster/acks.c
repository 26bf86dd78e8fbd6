/* acks.c - records acknowledged entries and fences from a bookie's traffic. */
#include "t/sim/cluster/acks.h"
#include "t/sim/sim.h"

#include <stdlib.h>
#include <string.h>

static struct ledger_acks *
find_ledger(const struct acks *p, int64_t ledger_id)
{
	struct ledger_acks *at;

	for (at = p->first; at != NULL; at = at->next)
		if (at->ledger_id == ledger_id)
			return (at);
	return (NULL);
}

static struct ledger_acks *
find_or_add_ledger(struct acks *p, int64_t ledger_id)
{
	struct ledger_acks *at = find_ledger(p, ledger_id);

	if (at != NULL)
		return (at);
	at = sim_checked(calloc(1, sizeof(*at)));
	at->ledger_id = ledger_id;
	at->next = p->first;
	p->first = at;
	return (at);
}

static void
ledger_acks_free(struct ledger_acks *at)
{
	free(at->entries);
	free(at);
}

void
acks_free(struct acks *p)
{
	struct ledger_acks *at;

	acks_drop_pending(p);
	while ((at = p->first) != NULL) {
		p->first = at->next;
		ledger_acks_free(at);
	}
}

void
acks_on_request(struct acks *p, uint64_t process, const struct bk_request *req)
{
	struct fencing *f;

	if (req->op != BK_OP_READ || (req->flags & BK_REQ_FENCE) == 0)
		return;
	f = sim_checked(calloc(1, sizeof(*f)));
	*f = (struct fencing){.process = process,
	    .txn_id = req->txn_id,
	    .ledger_id = req->ledger_id,
	    .entry_id = req->entry_id};
	LIST_INSERT_HEAD(&p->fencing, f, link);
}

void
acks_drop_pending(struct acks *p)
{
	struct fencing *f;

	while ((f = LIST_FIRST(&p->fencing)) != NULL) {
		LIST_REMOVE(f, link);
		free(f);
	}
}

/* If resp belongs to a pending fencing read, remove that and return true. */
static bool
was_fencing(struct acks *p, uint64_t process, const struct bk_response *resp)
{
	struct fencing *f;

	LIST_FOREACH(f, &p->fencing, link) {
		if (f->process != process || f->ledger_id != resp->ledger_id ||
		    f->entry_id != resp->entry_id ||
		    (!resp->v2 && f->txn_id != resp->txn_id))
			continue;
		LIST_REMOVE(f, link);
		free(f);
		return (true);
	}
	return (false);
}

static void
add_entry(struct acks *p, int64_t ledger_id, int64_t entry_id)
{
	struct ledger_acks *at = find_or_add_ledger(p, ledger_id);
	size_t i = (size_t)entry_id, capacity;

	if (i >= at->capacity) {
		capacity = i * 2 + 64;
		at->entries = sim_checked(realloc(at->entries, capacity));
		memset(at->entries + at->capacity, 0, capacity - at->capacity);
		at->capacity = capacity;
	}
	at->entries[i] = 1;
}

void
acks_on_response(struct acks *p, uint64_t process,
    const struct bk_response *resp)
{
	if (resp->op == BK_OP_ADD && resp->status == BK_OK)
		add_entry(p, resp->ledger_id, resp->entry_id);
	else if (resp->op == BK_OP_READ && was_fencing(p, process, resp) &&
	    (resp->status == BK_OK || resp->status == BK_ENOENTRY))
		find_or_add_ledger(p, resp->ledger_id)->fenced = true;
}

bool
acks_has(const struct acks *p, int64_t ledger_id, int64_t entry_id)
{
	const struct ledger_acks *at = find_ledger(p, ledger_id);

	return (at != NULL && (size_t)entry_id < at->capacity &&
	    at->entries[entry_id] != 0);
}
