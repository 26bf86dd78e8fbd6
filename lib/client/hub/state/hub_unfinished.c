/*
 * hub_unfinished.c - remembers which jobs the only consumer of a subscription still has.
 *
 * A hub that crashes forgets the latest outcomes, and its successor delivers those jobs
 * again. The application never sees such a duplicate, so the client must repeat the
 * outcome, or else the job would fill the window. A CONSUME does not help, because it
 * cannot pass the first unfinished job. Workers need none of this, because they get
 * their duplicates.
 */
#include "client/hub/hub_impl.h"

#include "base/id_set.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <stdlib.h>

struct bk_hub_unfinished {
	struct bk_id_set all;
	/* The jobs that have left the window to wait for a retry. */
	struct bk_id_set waiting;
};

static bool
is_tracked(const struct bk_hub_sub *s)
{
	return (!s->is_untracked &&
	    (s->hub->consumer.role & (BK_ROLE_INDIVIDUAL | BK_ROLE_WORKER)) ==
		BK_ROLE_INDIVIDUAL);
}

void
bk_hub_sub_received(struct bk_hub_sub *s, uint64_t first, uint64_t last)
{
	s->seen = last;
	if (!is_tracked(s))
		return;
	if (s->unfinished == NULL)
		s->unfinished = calloc(1, sizeof(*s->unfinished));
	/* A job that is missing from the set would be taken for finished. */
	s->is_untracked = s->unfinished == NULL || first == 0 || first > last ||
	    last > BK_ID_SET_MAX ||
	    bk_id_set_add(&s->unfinished->all,
		(struct bk_id_range){first, last}) == -1;
}

int
bk_hub_unfinished_note(struct bk_hub_sub *s, const struct bk_hub_outcome *o)
{
	struct bk_hub_unfinished *u = s->unfinished;

	if (u == NULL)
		return (0);
	if (o->kind == BK_OUTCOME_FAILED)
		return (bk_id_set_add(&u->waiting,
		    (struct bk_id_range){o->id, o->id}));
	if (o->kind == BK_OUTCOME_DONE &&
	    bk_id_set_remove(&u->all, o->id) == -1)
		return (-1);
	return (bk_id_set_remove(&u->waiting, o->id));
}

void
bk_hub_unfinished_trim(struct bk_hub_sub *s, uint64_t last)
{
	struct bk_hub_unfinished *u = s->unfinished;

	if (u == NULL)
		return;
	bk_id_set_trim(&u->all, last);
	bk_id_set_trim(&u->waiting, last);
	if (u->all.n == 0 && u->waiting.n == 0) {
		free(u);
		s->unfinished = NULL;
	}
}

/* An id that never arrived counts as finished, as it does for a CONSUME, because a hub
 * omits only the jobs that are finished. A failure without a count and a delay leaves
 * those that the hub knows unchanged. */
bool
bk_hub_unfinished_recall(const struct bk_hub_sub *s, uint64_t id,
    struct bk_hub_outcome *o)
{
	const struct bk_hub_unfinished *u = s->unfinished;
	bool is_done = u == NULL || !bk_id_set_has(&u->all, id);

	*o = (struct bk_hub_outcome){.id = id,
	    .kind = is_done ? BK_OUTCOME_DONE : BK_OUTCOME_FAILED};
	return (is_tracked(s) && id > s->consumed &&
	    (is_done || bk_id_set_has(&u->waiting, id)));
}
