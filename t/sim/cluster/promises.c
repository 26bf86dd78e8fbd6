/* promises.c - see promises.h. */
#include "t/sim/cluster/promises.h"
#include "t/sim/sim.h"

#include <stdlib.h>
#include <string.h>

static struct promise *
promise_of(const struct promises *p, int64_t ledger_id)
{
	struct promise *at;

	for (at = p->first; at != NULL; at = at->next)
		if (at->ledger_id == ledger_id)
			return (at);
	return (NULL);
}

static struct promise *
promise_here(struct promises *p, int64_t ledger_id)
{
	struct promise *at = promise_of(p, ledger_id);

	if (at != NULL)
		return (at);
	at = sim_need(calloc(1, sizeof(*at)));
	at->ledger_id = ledger_id;
	at->next = p->first;
	p->first = at;
	return (at);
}

static void
promise_free(struct promise *at)
{
	free(at->entries);
	free(at);
}

void
promises_free(struct promises *p)
{
	struct promise *at;

	promises_unasked(p);
	while ((at = p->first) != NULL) {
		p->first = at->next;
		promise_free(at);
	}
}

void
promises_asked(struct promises *p, uint64_t process,
    const struct bk_request *req)
{
	struct fencing *f;

	if (req->op != BK_OP_READ || (req->flags & BK_REQ_FENCE) == 0)
		return;
	f = sim_need(calloc(1, sizeof(*f)));
	*f = (struct fencing){.process = process,
	    .txn_id = req->txn_id,
	    .ledger_id = req->ledger_id,
	    .entry_id = req->entry_id};
	LIST_INSERT_HEAD(&p->fencing, f, link);
}

void
promises_unasked(struct promises *p)
{
	struct fencing *f;

	while ((f = LIST_FIRST(&p->fencing)) != NULL) {
		LIST_REMOVE(f, link);
		free(f);
	}
}

/* Whether an answer is to a fencing read, which is forgotten then. */
static bool
was_fencing(struct promises *p, uint64_t process,
    const struct bk_response *resp)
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
add_entry(struct promises *p, int64_t ledger_id, int64_t entry_id)
{
	struct promise *at = promise_here(p, ledger_id);
	size_t i = (size_t)entry_id, capacity;

	if (i >= at->capacity) {
		capacity = i * 2 + 64;
		at->entries = sim_need(realloc(at->entries, capacity));
		memset(at->entries + at->capacity, 0, capacity - at->capacity);
		at->capacity = capacity;
	}
	at->entries[i] = 1;
}

void
promises_answered(struct promises *p, uint64_t process,
    const struct bk_response *resp)
{
	if (resp->op == BK_OP_ADD && resp->status == BK_OK)
		add_entry(p, resp->ledger_id, resp->entry_id);
	else if (resp->op == BK_OP_READ && was_fencing(p, process, resp) &&
	    (resp->status == BK_OK || resp->status == BK_ENOENTRY))
		promise_here(p, resp->ledger_id)->fenced = true;
}

bool
promises_has(const struct promises *p, int64_t ledger_id, int64_t entry_id)
{
	const struct promise *at = promise_of(p, ledger_id);

	return (at != NULL && (size_t)entry_id < at->capacity &&
	    at->entries[entry_id] != 0);
}
