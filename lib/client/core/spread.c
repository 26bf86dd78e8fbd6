/* spread.c - counts the racks and machines of each write set, and orders an ensemble. */
#include "client/core/spread.h"

#include <string.h>

const char *
bk_rack_of(const struct bk_client *c, const char *id)
{
	const struct bk_candidates *all = &c->candidates;
	const char *rack = all->rack != NULL ? all->rack(all->arg, id) : NULL;

	return (rack != NULL ? rack : "");
}

size_t
bk_machine_of(const struct bk_client *c, const char *id)
{
	const struct bk_candidates *all = &c->candidates;

	return (all->machine != NULL ? all->machine(all->arg, id) : 0);
}

void
bk_spread_init(struct bk_spread *s, struct bk_client *c, int size,
    int write_quorum)
{
	*s = (struct bk_spread){.client = c,
	    .size = size,
	    .write_quorum = write_quorum};
}

void
bk_spread_of_fragment(struct bk_spread *s, struct bk_client *c,
    const struct bk_ledger_meta *m, size_t index)
{
	int64_t first = m->fragments[index].first_entry;
	int64_t last = m->state == BK_LEDGER_CLOSED ? m->last_entry : INT64_MAX;

	if (index + 1 < m->nfragments &&
	    m->fragments[index + 1].first_entry <= last)
		last = m->fragments[index + 1].first_entry - 1;
	bk_spread_init(s, c, m->ensemble_size, m->write_quorum);
	for (int i = 0; i < s->size; i++) {
		bk_spread_set(s, i, m->fragments[index].bookies[i]);
		if (i > last - first)
			s->unused |= UINT64_C(1)
			    << (first % s->size + i) % s->size;
	}
}

/* Return the label of the members in the bookie's domain, or else an unused one. */
static uint8_t
find_label(const struct bk_spread *s, int domain, const char *id)
{
	const struct bk_client *c = s->client;
	const char *rack = bk_rack_of(c, id);
	size_t machine = bk_machine_of(c, id);
	uint64_t used = 0;

	for (int i = 0; i < s->size; i++) {
		const struct bk_spread_member *m = &s->members[i];

		if (m->id == NULL)
			continue;
		if (domain == BK_DOMAIN_RACK ?
			strcmp(bk_rack_of(c, m->id), rack) == 0 :
			bk_machine_of(c, m->id) == machine)
			return (m->label[domain]);
		used |= UINT64_C(1) << m->label[domain];
	}
	return ((uint8_t)__builtin_ctzll(~used));
}

void
bk_spread_set(struct bk_spread *s, int position, const char *id)
{
	const struct bk_candidates *all = &s->client->candidates;
	struct bk_spread_member *m = &s->members[position];

	m->id = NULL;
	if (id == NULL || !all->known(all->arg, id))
		return;
	for (int d = 0; d < BK_DOMAINS; d++)
		m->label[d] = find_label(s, d, id);
	m->id = id;
}

/* Slide a window of one write set around the ensemble. */
static void
measure_domain(const struct bk_spread *s, int d, struct bk_spread_cost *cost)
{
	uint8_t count[BK_ENSEMBLE_MAX] = {0};
	int domains = 0, pairs = 0;

	for (int first = 1 - s->write_quorum; first < s->size; first++) {
		const struct bk_spread_member *m =
		    &s->members[(first + s->write_quorum - 1) % s->size];

		if (m->id != NULL) {
			domains += count[m->label[d]] == 0;
			pairs += count[m->label[d]]++;
		}
		if (first < 0)
			continue;
		if ((s->unused >> first & 1) == 0) {
			cost->confined[d] += domains <= 1;
			cost->pairs[d] += pairs;
		}
		if ((m = &s->members[first])->id != NULL) {
			pairs -= --count[m->label[d]];
			domains -= count[m->label[d]] == 0;
		}
	}
}

struct bk_spread_cost
bk_spread_measure(const struct bk_spread *s)
{
	struct bk_spread_cost cost = {0};

	for (int d = 0; d < BK_DOMAINS; d++)
		measure_domain(s, d, &cost);
	return (cost);
}

struct bk_spread_cost
bk_spread_try(const struct bk_spread *s, int position, const char *id)
{
	struct bk_spread changed = *s;

	bk_spread_set(&changed, position, id);
	return (bk_spread_measure(&changed));
}

int
bk_spread_compare(struct bk_spread_cost a, struct bk_spread_cost b)
{
	for (int d = 0; d < BK_DOMAINS; d++) {
		if (a.confined[d] != b.confined[d])
			return (a.confined[d] - b.confined[d]);
		if (a.pairs[d] != b.pairs[d])
			return (a.pairs[d] - b.pairs[d]);
	}
	return (0);
}

bool
bk_spread_is_exposed(const struct bk_spread *s)
{
	for (int i = 0; i < s->size; i++)
		if (s->members[i].id == NULL ||
		    bk_machine_of(s->client, s->members[i].id) == 0)
			return (false);
	return (bk_spread_measure(s).confined[BK_DOMAIN_MACHINE] > 0);
}

/* Exchange the outer `depth` pairs of the `n` members at the positions `at`, if that
 * lowers the cost. `ids` is kept in the same order. */
static bool
exchange(struct bk_spread *s, const int *at, const char **ids, size_t n,
    size_t depth)
{
	struct bk_spread changed = *s;

	for (size_t i = 0; i < depth; i++) {
		changed.members[at[i]] = s->members[at[n - 1 - i]];
		changed.members[at[n - 1 - i]] = s->members[at[i]];
	}
	if (bk_spread_compare(bk_spread_measure(&changed),
		bk_spread_measure(s)) >= 0)
		return (false);
	*s = changed;
	for (size_t i = 0; i < depth; i++) {
		const char *id = ids[i];

		ids[i] = ids[n - 1 - i];
		ids[n - 1 - i] = id;
	}
	return (true);
}

/* Exchanging two members is not enough: on the machines AABABBAB, only the reversal of a
 * whole range separates the neighbours. */
void
bk_spread_arrange(struct bk_spread *s, uint64_t positions, const char **ids,
    size_t n)
{
	bool may_improve = s->write_quorum < s->size;
	int at[BK_ENSEMBLE_MAX];

	for (size_t i = 0; i < n; i++, positions &= positions - 1) {
		at[i] = __builtin_ctzll(positions);
		bk_spread_set(s, at[i], ids[i]);
	}
	while (may_improve) {
		may_improve = false;
		for (size_t i = 0; i < n; i++)
			for (size_t len = 2; i + len <= n; len++)
				if (exchange(s, at + i, ids + i, len, 1) ||
				    exchange(s, at + i, ids + i, len, len / 2))
					may_improve = true;
	}
}
