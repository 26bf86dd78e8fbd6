/*
 * fragment_copy_search.c - reads entries from bookies to which the metadata does not assign
 * them. The copy searches for such bookies once, at the first entry that no member supplies.
 */
#include "bk-ledger/repair/copy/fragment_copy_impl.h"

#include "base/xalloc.h"
#include "client/core/lost.h"
#include "meta/chain/index_nodes.h"

#include <stdlib.h>

struct unlisted_source {
	struct fragment_copy *copy;
	struct found_copy *found;
	struct bk_scan *scan; /* NULL until the first read. */
};

static int64_t
predict(void *arg, int64_t from)
{
	const struct unlisted_source *s = arg;

	from = copy_next_needed(s->copy, from);
	return (from < 0 ?
		-1 :
		replica_search_next(&s->copy->search, s->found, from));
}

static void
source_ready(void *arg)
{
	const struct unlisted_source *s = arg;

	copy_continue(s->copy);
}

bool
copy_search(struct fragment_copy *p)
{
	const struct fragment_copy_config *c = &p->config;
	enum bk_status status;

	/* A word index is built again instead. */
	if (p->search.c != NULL || c->checked->meta.state != BK_LEDGER_CLOSED ||
	    bk_index_chain_id(&c->checked->meta) >= 0)
		return (false);
	p->search = (struct replica_search){.c = c->c,
	    .ledger_id = c->ledger_id,
	    .checked = c->checked,
	    .fragment = c->fragment,
	    .entry = p->next,
	    .delays = c->delays};
	if ((status = replica_search_run(&p->search)) != BK_OK)
		copy_fail(p, status);
	p->unlisted = xcalloc(p->search.ncopies + 1, sizeof(*p->unlisted));
	for (size_t i = 0; status == BK_OK && i < p->search.ncopies; i++)
		if (p->search.copies[i].verdict == COPY_ACCEPTED)
			p->unlisted[p->nunlisted++] =
			    (struct unlisted_source){p, &p->search.copies[i],
				NULL};
	copy_continue(p);
	return (true);
}

static bool
may_supply(const struct fragment_copy *p, const struct found_copy *found)
{
	return (found->failure == BK_OK &&
	    replica_search_next(&p->search, found, p->next) == p->next &&
	    !copy_is_assigned(p, found->bookie));
}

bool
copy_is_other_source(const struct fragment_copy *p,
    const struct found_copy *found)
{
	const struct bk_ledger_meta *m = &p->config.checked->meta;

	return (found->verdict == COPY_ACCEPTED && found->failure == BK_OK &&
	    !bk_fragment_has_bookie(m,
		&m->fragments[p->config.fragment->fragment_index],
		found->bookie));
}

bool
copy_read_unlisted(struct fragment_copy *p, struct bk_scan **from)
{
	*from = NULL;
	for (size_t i = 0; i < p->nunlisted && *from == NULL; i++) {
		struct unlisted_source *s = &p->unlisted[i];
		const struct bk_scan_result *r;

		if (!may_supply(p, s->found))
			continue;
		if (s->scan == NULL)
			s->scan = copy_scan_new(p, s->found->bookie, predict,
			    source_ready, s);
		if (s->scan == NULL)
			s->found->failure = BK_ENOMEM;
		else if ((r = bk_scan_get(s->scan, p->next)) == NULL)
			return (false);
		else if (r->status == BK_OK)
			*from = s->scan;
		else if (!bk_status_is_absent(r->status) &&
		    !bk_lost_is_damage(r->status))
			s->found->failure = r->status;
	}
	return (true);
}

void
copy_search_fini(struct fragment_copy *p)
{
	while (p->nunlisted > 0)
		bk_scan_free(p->unlisted[--p->nunlisted].scan);
	free(p->unlisted);
	p->unlisted = NULL;
	replica_search_fini(&p->search);
}
