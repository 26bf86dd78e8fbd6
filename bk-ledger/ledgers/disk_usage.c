/* disk_usage.c - asks bookies how much disk space ledgers use. */
#include "bk-ledger/ledgers/disk_usage.h"

#include "base/xalloc.h"

#include <stdlib.h>
#include <string.h>

/* Concurrent queries. They need only the index, so round trips take most of the time. */
#define WINDOW 256

double
disk_usage_of_fragment(const struct bk_ledger_meta *m, size_t index)
{
	const struct bk_fragment *f = &m->fragments[index];
	int64_t last =
	    index + 1 < m->nfragments ? f[1].first_entry - 1 : m->last_entry;

	if (m->last_entry < 0 || last < f->first_entry)
		return (0);
	return ((double)m->length * m->write_quorum / m->ensemble_size *
	    ((double)(last - f->first_entry) + 1) /
	    ((double)m->last_entry + 1));
}

/* Return the index of a bookie in u->bookies, and add the bookie if it is missing. */
static size_t
find_bookie(struct disk_usage *u, const char *id)
{
	char *copy;

	for (size_t i = 0; i < u->nbookies; i++)
		if (strcmp(u->bookies[i].id, id) == 0)
			return (i);
	XARRAY_GROW(u->bookies, u->nbookies);
	copy = xstrdup(id);
	u->bookies[u->nbookies] = (struct disk_bookie){copy, BK_OK};
	return (u->nbookies++);
}

/* Return the element of u->shares, at index `first` or later, that belongs to the bookie
 * `id`. Append a new element if there is none. */
static struct disk_share *
find_share(struct disk_usage *u, size_t first, const char *id)
{
	size_t bookie = find_bookie(u, id);

	for (size_t i = first; i < u->nshares; i++)
		if (u->shares[i].bookie == bookie)
			return (&u->shares[i]);
	XARRAY_GROW(u->shares, u->nshares);
	u->shares[u->nshares] =
	    (struct disk_share){.usage = u, .bookie = bookie};
	return (&u->shares[u->nshares++]);
}

void
disk_usage_add(struct disk_usage *u, int64_t ledger_id,
    const struct bk_ledger_meta *m, size_t tag)
{
	size_t first = u->nshares;

	for (size_t i = 0; i < m->nfragments; i++) {
		for (int p = 0; p < m->ensemble_size; p++) {
			struct disk_share *share =
			    find_share(u, first, m->fragments[i].bookies[p]);
			double sum = disk_usage_of_fragment(m, i);

			if (share == NULL) {
				u->out_of_memory = true;
				return;
			}
			sum += (double)share->uncompressed;
			share->ledger_id = ledger_id;
			share->tag = tag;
			share->bytes = share->uncompressed = sum < 0x1p52 ?
			    (int64_t)(sum + 0.5) :
			    INT64_C(1) << 52;
		}
	}
}

bool
disk_usage_is_silence(enum bk_status status)
{
	return (status == BK_EUNREACHABLE || status == BK_ETIMEOUT);
}

static void
on_response(void *arg, const struct bk_response *resp)
{
	struct disk_share *share = arg;
	struct disk_usage *u = share->usage;
	bool has_size = resp->status == BK_OK &&
	    (resp->present & BK_RESP_TOTAL) != 0 && resp->total_space >= 0;

	share->ticket = 0;
	share->responded = !disk_usage_is_silence(resp->status);
	share->is_reported = bk_status_is_absent(resp->status) || has_size;
	if (share->is_reported)
		share->bytes = has_size ? resp->total_space : 0;
	else
		u->bookies[share->bookie].problem =
		    resp->status != BK_OK ? resp->status : BK_EBADVERSION;
	u->pending--;
	bk_event_signal(&u->answered);
}

static void
query(struct bk_client *c, struct disk_share *share)
{
	struct disk_bookie *b = &share->usage->bookies[share->bookie];
	struct bk_request req = {
	    .op = BK_OP_LIST,
	    .version = 3,
	    .flags = BK_REQ_USAGE,
	    .ledger_id = share->ledger_id,
	};
	struct bk_peer *peer;

	/* Skip a bookie that has already failed to respond, to avoid another
	 * timeout. Also skip a bookie that does not support size queries
	 * (BK_EBADVERSION). It would take the query for an ordinary LIST
	 * request, and waste time listing the ledger's entries. */
	share->responded = b->problem == BK_EBADVERSION;
	if (share->responded || disk_usage_is_silence(b->problem))
		return;
	if ((peer = c->env->ops->peer(c->env, b->id)) != NULL)
		share->ticket = c->env->ops->send(c->env, peer, &req,
		    c->request_timeout, on_response, share);
	if (share->ticket != 0)
		share->usage->pending++;
	else
		b->problem = BK_EUNREACHABLE;
}

enum bk_status
disk_usage_measure(struct disk_usage *u, struct bk_runtime *s)
{
	enum bk_status status = u->out_of_memory ? BK_ENOMEM : BK_OK;
	size_t next = 0;

	bk_client_defaults(&s->client);
	while (status == BK_OK && (next < u->nshares || u->pending > 0)) {
		if (next < u->nshares && u->pending < WINDOW)
			query(&s->client, &u->shares[next++]);
		else
			status =
			    bk_event_wait(s->env, &u->answered, BK_FOREVER);
	}
	for (size_t i = 0; i < next; i++)
		bk_env_cancel(s->client.env, &u->shares[i].ticket);
	return (status);
}

void
disk_usage_fini(struct disk_usage *u)
{
	for (size_t i = 0; i < u->nbookies; i++)
		free(u->bookies[i].id);
	free(u->bookies);
	free(u->shares);
}
