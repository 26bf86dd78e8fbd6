/* domains.c - compares the bookies' racks, machines, boot ids and device numbers. */
#include "bk-ledger/balance/domains.h"

#include "bk-ledger/common/bookie/reply_fields.h"

#include "client/core/spread.h"

#include <stdio.h>
#include <string.h>

static bool
share_kernel(const struct surveyed_bookie *a, const struct surveyed_bookie *b)
{
	char x[REPLY_FIELD_SIZE], y[REPLY_FIELD_SIZE];

	return (reply_field(a->reply, "boot", x) &&
	    reply_field(b->reply, "boot", y) && strcmp(x, y) == 0);
}

static bool
share_machine(const struct bk_client *c, const char *a, const char *b)
{
	return (bk_machine_of(c, a) != 0 &&
	    bk_machine_of(c, a) == bk_machine_of(c, b));
}

static bool
get_device(const struct surveyed_bookie *b, int i, char value[REPLY_FIELD_SIZE])
{
	char key[24];

	(void)snprintf(key, sizeof(key), "device%d", i);
	return (reply_field(b->reply, key, value));
}

static bool
share_device(const struct surveyed_bookie *a, const struct surveyed_bookie *b)
{
	char x[REPLY_FIELD_SIZE], y[REPLY_FIELD_SIZE];

	for (int i = 0; get_device(a, i, x); i++)
		for (int k = 0; get_device(b, k, y); k++)
			if (strcmp(x, y) == 0)
				return (true);
	return (false);
}

/* Merge the domains of the bookies with the indexes `a` and `b`. */
static void
merge(struct balance_model *m, enum balance_domain d, size_t a, size_t b)
{
	size_t kept = m->bookies[a].domain[d], old = m->bookies[b].domain[d];

	for (size_t i = 0; kept != old && i < m->nbookies; i++)
		if (m->bookies[i].domain[d] == old)
			m->bookies[i].domain[d] = kept;
}

void
balance_find_domains(struct bk_runtime *s, struct balance_survey *v)
{
	struct balance_model *m = &v->model;

	for (size_t i = 0; i < m->nbookies; i++)
		for (int d = 0; d < BALANCE_DOMAINS; d++)
			m->bookies[i].domain[d] = i;
	for (size_t i = 0; i < m->nbookies; i++)
		for (size_t k = i + 1; k < m->nbookies; k++) {
			const struct surveyed_bookie *a = &v->bookies[i];
			const struct surveyed_bookie *b = &v->bookies[k];
			bool has_same_kernel = share_kernel(a, b);

			if (strcmp(bk_rack_of(&s->client, a->item->id),
				bk_rack_of(&s->client, b->item->id)) == 0)
				merge(m, BALANCE_RACK, i, k);
			if (has_same_kernel ||
			    share_machine(&s->client, a->item->id, b->item->id))
				merge(m, BALANCE_MACHINE, i, k);
			if (has_same_kernel && share_device(a, b))
				merge(m, BALANCE_DISK, i, k);
		}
}
