/* repair_space.c - compares the size of a fragment with the space of bookies. */
#include "bk-ledger/repair/copy/repair_space.h"

#include "base/xalloc.h"
#include "env/fiber.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* A bookie that reports no space for repairs, such as Apache's, is assumed to
 * have the default limits, which leave these percentages of its disks free. */
#define SPARE_FREE_PERCENT 12
#define REFILL_FREE_PERCENT 8
#define NEEDED_MAX 0x1p56 /* Keeps sums of sizes from overflowing. */

struct reservation {
	LIST_ENTRY(reservation) link;
	const struct bk_client *client;
	const void *key;
	int64_t bytes;
	char bookie[];
};

static LIST_HEAD(, reservation) reservations;

struct query {
	struct bk_event done;
	uint64_t ticket;
	struct bk_response *response;
};

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct query *q = arg;

	q->ticket = 0;
	*q->response = *resp;
	bk_event_signal(&q->done);
}

/* Send a request, and return whether it succeeded. Only the numbers in *resp are
 * valid afterwards. */
static bool
ask(struct bk_client *c, const char *bookie, const struct bk_request *req,
    struct bk_response *resp)
{
	struct bk_peer *peer = c->env->ops->peer(c->env, bookie);
	struct query q = {.response = resp};

	*resp = (struct bk_response){.status = BK_EUNREACHABLE};
	if (peer != NULL && c->wire_version != 2)
		q.ticket = c->env->ops->send(c->env, peer, req,
		    c->request_timeout, on_response, &q);
	if (q.ticket != 0)
		(void)bk_event_wait(c->env, &q.done, BK_FOREVER);
	bk_env_cancel(c->env, &q.ticket);
	return (resp->status == BK_OK);
}

static int64_t
space_above(const struct bk_response *r, int percent)
{
	return (MAX(r->free_space - r->total_space / 100 * percent, 0));
}

struct repair_space
repair_space_query(struct bk_client *c, const char *bookie)
{
	static const struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .requested_info = BK_INFO_TOTAL | BK_INFO_FREE | BK_INFO_REPAIR};
	struct bk_response r;
	bool responded = ask(c, bookie, &req, &r);

	if (responded && (r.present & BK_RESP_REPAIR) != 0)
		return ((struct repair_space){r.spare_space, r.refill_space});
	if (!responded || (r.present & BK_RESP_FREE) == 0 ||
	    r.total_space <= 0 || r.free_space < 0)
		return ((struct repair_space){INT64_MAX, INT64_MAX});
	return ((struct repair_space){space_above(&r, SPARE_FREE_PERCENT),
	    space_above(&r, REFILL_FREE_PERCENT)});
}

/* Return which part of a bookie's entries of the ledger belongs to the fragment
 * `f`. If `bookie` is NULL, return the part of all entries. */
static double
fragment_share(const struct check_result *found, const struct fragment *f,
    const char *bookie)
{
	const struct bk_ledger_meta *m = &found->meta;
	double own = (double)f->last - (double)f->first + 1, all = 0;

	for (size_t i = 0; i < m->nfragments; i++) {
		const struct bk_fragment *s = &m->fragments[i];
		double end = i + 1 < m->nfragments ?
		    (double)s[1].first_entry :
		    (double)MAX(m->last_entry, found->lac) + 1;

		if (bookie == NULL || bk_fragment_has_bookie(m, s, bookie))
			all += MAX(end - (double)s->first_entry, 0);
	}
	return (own < all ? own / all : 1);
}

static int64_t
to_bytes(double bytes)
{
	return (bytes > 0 ? (int64_t)MIN(bytes, NEEDED_MAX) : 0);
}

/* Return the space that the ledger uses on all running members of the fragment together,
 * or 0 if one of them does not report it. */
static double
stored_on_members(struct bk_client *c, const struct bk_request *usage,
    const struct check_result *found, const struct fragment *f)
{
	char *const *members = found->meta.fragments[f->fragment_index].bookies;
	struct bk_response r;
	double bytes = 0;

	for (int i = 0; i < found->meta.ensemble_size; i++) {
		if (!c->candidates.known(c->candidates.arg, members[i]))
			continue;
		if (f->members[i].all || !ask(c, members[i], usage, &r) ||
		    (r.present & BK_RESP_TOTAL) == 0)
			return (0);
		bytes += (double)r.total_space;
	}
	return (bytes);
}

/* The stored size of an intact replica is the best estimate, because it reflects
 * compression. If no bookie reports one, use the ledger's length. Its writer may have
 * exaggerated that, but a copy cannot be larger than all its sources. */
int64_t
repair_space_needed(struct bk_client *c, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f)
{
	const struct bk_ledger_meta *m = &found->meta;
	char *const *members = m->fragments[f->fragment_index].bookies;
	const struct bk_request req = {.op = BK_OP_LIST,
	    .version = 3,
	    .flags = BK_REQ_USAGE,
	    .ledger_id = ledger_id};
	struct bk_response r;
	double claimed, stored;

	/* A bookie that is being retired may be slow or frozen, so it is asked last. */
	for (int n = 0; n < 2 * m->ensemble_size; n++) {
		int i = n % m->ensemble_size;
		bool may_ask = n == i ? f->members[i].fault <= FAULT_LIMBO :
					f->members[i].fault == FAULT_LOST &&
			c->candidates.known(c->candidates.arg, members[i]);

		if (may_ask && ask(c, members[i], &req, &r) &&
		    (r.present & BK_RESP_TOTAL) != 0)
			return (to_bytes((double)r.total_space *
			    fragment_share(found, f, members[i])));
	}
	claimed = (double)m->length * fragment_share(found, f, NULL) *
	    m->write_quorum / m->ensemble_size;
	stored = stored_on_members(c, &req, found, f);
	return (to_bytes(stored > 0 ? MIN(claimed, stored) : claimed));
}

int64_t
repair_space_missing(struct bk_client *c, int64_t ledger_id,
    const struct check_result *found, const struct fragment *f, int position)
{
	const struct member_check *m = &f->members[position];
	double all = (double)f->last - (double)f->first + 1;
	double missing =
	    m->all ? all : (double)bk_runs_count(&m->missing, INT64_MAX);

	return (to_bytes((double)repair_space_needed(c, ledger_id, found, f) *
	    (missing < all ? missing / all : 1)));
}

static int64_t
reserved_on(const struct bk_client *c, const char *bookie)
{
	const struct reservation *r;
	int64_t bytes = 0;

	LIST_FOREACH(r, &reservations, link)
		if (r->client == c && strcmp(r->bookie, bookie) == 0)
			bytes += r->bytes;
	return (bytes);
}

bool
repair_space_reserve(struct bk_client *c, const char *bookie, int64_t bytes,
    const void *key)
{
	int64_t space = repair_space_query(c, bookie).spare;
	size_t size = strlen(bookie) + 1;
	struct reservation *r;

	if (space <= bytes + reserved_on(c, bookie))
		return (false);
	if (space < INT64_MAX) {
		r = xmalloc(sizeof(*r) + size);
		*r = (struct reservation){.client = c,
		    .key = key,
		    .bytes = bytes};
		memcpy(r->bookie, bookie, size);
		LIST_INSERT_HEAD(&reservations, r, link);
	}
	return (true);
}

void
repair_space_release(const void *key)
{
	struct reservation *r;

	LIST_FOREACH(r, &reservations, link)
		if (r->key == key) {
			LIST_REMOVE(r, link);
			free(r);
			return;
		}
}
