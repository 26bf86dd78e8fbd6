/* few_copies.c - finds the logs whose old ledgers have fewer copies than new ones. */
#include "bk-ledger/status/few_copies.h"

#include "bk-ledger/common/ledger/ledger.h"
#include "bk-ledger/common/ledger/ownership.h"

#include "base/os/clock.h"
#include "base/xalloc.h"
#include "env/fiber.h"
#include "meta/hub/hub_tree.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#define LOGS_TIMEOUT (2 * BK_SECOND)
#define WIDTH 64 /* Concurrent reads of named logs. */
#define NAMES_SHOWN 4
#define THE_HUBS (-1)

struct few_copies_ledger {
	int64_t owner; /* The chain id of a named log, or THE_HUBS. */
	int copies;
};

/* A named log, or all hubs. */
struct owner {
	int64_t id;
	const struct few_copies_ledger *ledgers;
	size_t nledgers;
	int wanted; /* The copies of its new ledgers, or 0 if unknown. */
	size_t nfew;
};

struct census {
	const struct survey *survey;
	int64_t deadline;
	struct owner *owners;
	size_t n;
};

void
few_copies_add(struct few_copies *f, const struct bk_ledger_meta *m)
{
	int64_t chain_id = bk_ledger_chain_id(m);
	bool may_have_few = chain_id >= 0 ?
	    m->write_quorum < f->survey->need.size :
	    bk_ledger_meta_number(m, BK_SHARD_KEY) >= 0;

	if (!may_have_few || m->write_quorum < m->ensemble_size ||
	    (m->state == BK_LEDGER_CLOSED && m->last_entry < 0))
		return;
	XARRAY_GROW(f->ledgers, f->n);
	f->ledgers[f->n++] =
	    (struct few_copies_ledger){chain_id >= 0 ? chain_id : THE_HUBS,
		m->write_quorum};
}

static int
compare_owners(const void *a, const void *b)
{
	const struct few_copies_ledger *x = a, *y = b;

	return (ledger_id_compare(&x->owner, &y->owner));
}

static void
group_by_owner(struct few_copies *f, struct census *c)
{
	qsort(f->ledgers, f->n, sizeof(*f->ledgers), compare_owners);
	for (size_t i = 0; i < f->n; i++) {
		if (i == 0 || f->ledgers[i].owner != f->ledgers[i - 1].owner)
			c->owners[c->n++] =
			    (struct owner){.id = f->ledgers[i].owner,
				.ledgers = &f->ledgers[i]};
		c->owners[c->n - 1].nledgers++;
	}
}

/* A hub starts a ledger only when it has something to store, so its newest ledger may be
 * older than its settings. Its registration may be older than a change of the default. */
static int
copies_of_hubs(const struct survey *v)
{
	struct bk_hub_list *hubs;
	int64_t fewest = 0;

	if (bk_hub_list_open(&v->runtime->tree, &hubs) == BK_OK)
		for (size_t i = 0; i < bk_hub_list_count(hubs); i++)
			if (i == 0 || bk_hub_list_at(hubs, i)->copies < fewest)
				fewest = bk_hub_list_at(hubs, i)->copies;
	bk_hub_list_free(hubs);
	return (MAX((int)MIN(fewest, BK_ENSEMBLE_MAX), v->need.hub_copies));
}

static enum bk_status
count_few(void *arg, size_t index)
{
	const struct census *c = arg;
	struct bk_runtime *s = c->survey->runtime;
	struct owner *o = &c->owners[index];
	struct bk_chain_snapshot at;

	if (o->id == THE_HUBS)
		o->wanted = copies_of_hubs(c->survey);
	else if (bk_clock_now() < c->deadline &&
	    bk_chain_read(&s->tree, o->id, BK_NO_WATCH, &at) == BK_OK &&
	    at.chain.state != BK_CHAIN_DELETED)
		o->wanted = ensemble_need_log_copies(s, &at.chain);
	if ((size_t)o->wanted > bk_registry_count(s->registry))
		return (BK_OK);
	for (size_t i = 0; i < o->nledgers; i++)
		o->nfew += o->ledgers[i].copies < o->wanted;
	return (BK_OK);
}

static const char *
name_of(const struct census *c, const struct owner *o)
{
	return (o->id == THE_HUBS ?
		"the hubs" :
		ownership_chain_name(c->survey->runtime, o->id));
}

/* Keep only the owners that have such ledgers. */
static void
drop_others(struct census *c)
{
	size_t n = 0;

	for (size_t i = 0; i < c->n; i++)
		if (c->owners[i].nfew > 0 && name_of(c, &c->owners[i]) != NULL)
			c->owners[n++] = c->owners[i];
	c->n = n;
}

static void
note_names(const struct census *c, const char *separator)
{
	for (size_t i = 0; i < MIN(c->n, NAMES_SHOWN); i++)
		health_note(c->survey->health, HEALTH_REPLICAS, "%s%s",
		    i > 0 ? separator : " ", name_of(c, &c->owners[i]));
}

/* The command asks for no more copies than each of the owners wants. It names them if it
 * can, so that it leaves alone the logs that are meant to have fewer. */
static void
note(const struct census *c)
{
	struct health *h = c->survey->health;
	int copies = BK_ENSEMBLE_MAX;
	size_t ledgers = 0;

	for (size_t i = 0; i < c->n; i++) {
		ledgers += c->owners[i].nfew;
		copies = MIN(copies, c->owners[i].wanted);
	}
	health_note(h, HEALTH_REPLICAS, "; %zu ledger(s) of", ledgers);
	note_names(c, ", ");
	if (c->n > NAMES_SHOWN)
		health_note(h, HEALTH_REPLICAS, " and %zu more log(s)",
		    c->n - NAMES_SHOWN);
	health_note(h, HEALTH_REPLICAS,
	    " have fewer copies than new ones; run 'bk-ledger replicate "
	    "--copies %d",
	    copies);
	if (c->n <= NAMES_SHOWN && c->owners[0].id != THE_HUBS)
		note_names(c, " ");
	health_note(h, HEALTH_REPLICAS, "'");
	health_number(h, HEALTH_REPLICAS, "few_copies", (int64_t)ledgers);
}

void
few_copies_report(struct few_copies *f)
{
	struct census c = {.survey = f->survey,
	    .deadline = bk_clock_now() + LOGS_TIMEOUT};

	if (f->n == 0)
		return;
	c.owners = xcalloc(f->n, sizeof(*c.owners));
	group_by_owner(f, &c);
	(void)bk_fiber_each(f->survey->runtime->env, c.n, WIDTH, count_few, &c);
	drop_others(&c);
	if (c.n > 0)
		note(&c);
	free(c.owners);
}

void
few_copies_fini(struct few_copies *f)
{
	free(f->ledgers);
}
