/* outages.c - tracks for how long each bookie has been down. */
#include "bk-ledger/repair/copy/outages.h"

#include "base/xalloc.h"
#include "meta/bookie/registry.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

void
outages_init(struct outages *o, struct bk_client *c, int64_t delay)
{
	*o = (struct outages){.c = c,
	    .delay = delay,
	    .given_up_at = -1,
	    .outdated = true};
}

void
outages_fini(struct outages *o)
{
	while (o->n > 0)
		free(o->bookies[--o->n].id);
	free(o->bookies);
	o->bookies = NULL;
}

static const struct outage *
find(const struct outages *o, const char *id)
{
	for (size_t i = 0; i < o->n; i++)
		if (strcmp(o->bookies[i].id, id) == 0)
			return (&o->bookies[i]);
	return (NULL);
}

static bool
is_registered(const struct outages *o, const char *id)
{
	return (o->c->candidates.known(o->c->candidates.arg, id));
}

static void
note_registrations(struct outages *o)
{
	for (size_t i = 0; i < o->n; i++)
		if (is_registered(o, o->bookies[i].id))
			o->bookies[i].since = -1;
		else if (o->bookies[i].since < 0)
			o->bookies[i].since = bk_now(o->c->env);
}

static void
set_bookies(struct outages *o, const struct bk_node *cookies)
{
	struct outages next = *o;

	next.n = 0;
	next.bookies = xcalloc(cookies->nchildren + 1, sizeof(*next.bookies));
	for (size_t i = 0; i < cookies->nchildren; i++) {
		const struct outage *old = find(o, cookies->children[i]);

		next.bookies[i].since = old != NULL ? old->since : -1;
		next.bookies[i].id = xstrdup(cookies->children[i]);
		next.n++;
	}
	outages_fini(o);
	*o = next;
	note_registrations(o);
}

enum bk_status
outages_read(struct outages *o)
{
	unsigned updates = o->updates;
	struct bk_node cookies;
	enum bk_status status = bk_cookie_list(o->c->tree, &cookies);

	if (status == BK_OK || status == BK_ENONODE) {
		set_bookies(o, &cookies);
		status = BK_OK;
	}
	bk_node_fini(&cookies);
	o->outdated = status != BK_OK || o->updates != updates;
	return (status);
}

void
outages_update(struct outages *o)
{
	note_registrations(o);
	o->outdated = true;
	o->updates++;
}

void
outages_restart(struct outages *o)
{
	for (size_t i = 0; i < o->n; i++)
		o->bookies[i].since = -1;
	outages_update(o);
}

size_t
outages_count(const struct outages *o)
{
	size_t down = 0;

	for (size_t i = 0; i < o->n; i++)
		down += o->bookies[i].since >= 0;
	return (down);
}

static int64_t
lost_at(const struct outages *o, const struct outage *b)
{
	if (b->since < 0)
		return (BK_FOREVER);
	if (b->since <= o->given_up_at)
		return (MIN(o->given_up_at, b->since + o->delay));
	return (b->since + o->delay);
}

int64_t
outages_next_loss(const struct outages *o, int64_t after)
{
	int64_t next = BK_FOREVER;

	for (size_t i = 0; i < o->n; i++)
		if (lost_at(o, &o->bookies[i]) > after)
			next = MIN(next, lost_at(o, &o->bookies[i]));
	return (next);
}

bool
outages_may_return(const struct outages *o, const char *id)
{
	const struct outage *b;

	if (o == NULL)
		return (false);
	/* A bookie without a cookie has left the cluster. */
	if ((b = find(o, id)) == NULL)
		return (o->outdated || is_registered(o, id));
	return (bk_now(o->c->env) < lost_at(o, b));
}
