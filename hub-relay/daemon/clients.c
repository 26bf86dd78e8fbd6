/*
 * clients.c - sets up the ledger clients with which a hub frees space while
 * bookies are read-only. Unlike the hub's normal ledger client, these clients
 * may write to read-only bookies; see struct hub.
 */
#include "hub-relay/daemon/relay_impl.h"

/* Store the ids of the writable bookies in `ids`, and return the number of ids
 * stored. If there are too few for an ensemble, add read-only bookies to make
 * up the difference, provided that at most `limit` read-only bookies are
 * needed. */
static size_t
list_bookies(const struct bk_runtime *s, const char **ids, size_t max,
    int limit)
{
	const struct bk_candidates *c = &s->client.candidates;
	size_t n = c->writable(c->arg, ids, max);
	size_t needed = (size_t)s->client.ensemble_size;
	const struct bk_bookie_info *b;

	if (n + (size_t)limit < needed)
		return (n);
	for (size_t i = 0;
	     i < bk_registry_count(s->registry) && n < needed && n < max; i++)
		if ((b = bk_registry_at(s->registry, i))->readonly)
			ids[n++] = b->id;
	return (n);
}

/* List the bookies that hub.degraded may use. That ledger client fills an
 * ensemble with read-only bookies if too few are writable. Include only so many
 * read-only bookies that the writable ones can still form an ack quorum for
 * each entry. */
static size_t
list_for_degraded(void *arg, const char **ids, size_t max)
{
	const struct bk_runtime *s = arg;

	return (list_bookies(s, ids, max,
	    s->client.write_quorum - s->client.ack_quorum));
}

static size_t
list_for_reserve(void *arg, const char **ids, size_t max)
{
	return (list_bookies(arg, ids, max, BK_ENSEMBLE_MAX));
}

static bool
is_registered(void *arg, const char *id)
{
	const struct bk_runtime *s = arg;

	return (bk_registry_find(s->registry, id) != NULL);
}

static const char *
rack_of(void *arg, const char *id)
{
	const struct bk_runtime *s = arg;

	return (bk_registry_rack(s->registry, id));
}

static size_t
machine_of(void *arg, const char *id)
{
	const struct bk_runtime *s = arg;

	return (bk_registry_machine(s->registry, id));
}

void
relay_derive_clients(struct relay *r)
{
	struct bk_runtime *s = r->hub.runtime;

	r->degraded = s->client;
	r->degraded.candidates = (struct bk_candidates){.arg = s,
	    .writable = list_for_degraded,
	    .known = is_registered,
	    .rack = rack_of,
	    .machine = machine_of};
	r->reserve = r->degraded;
	r->reserve.candidates.writable = list_for_reserve;
	r->reserve.high_priority = true;
	r->hub.degraded = &r->degraded;
	r->hub.reserve = &r->reserve;
}

static void
copy_quorum(struct bk_client *to, const struct bk_client *from)
{
	to->ensemble_size = from->ensemble_size;
	to->write_quorum = from->write_quorum;
	to->ack_quorum = from->ack_quorum;
}

void
relay_bookies_changed(void *arg)
{
	struct relay *r = arg;
	struct bk_runtime *s = r->hub.runtime;

	/* The defaults of an embedded cluster rise when its second bookie joins, and a gate's
	 * can change too. The settings, which were validated at startup, override them. */
	if (relay_quorum(r->options, s) == 0) {
		copy_quorum(&r->degraded, &s->client);
		copy_quorum(&r->reserve, &s->client);
	}
	bk_client_bookies_changed(&r->degraded);
	bk_client_bookies_changed(&r->reserve);
}
