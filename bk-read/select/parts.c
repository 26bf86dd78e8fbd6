/* parts.c - starts a source for each part of a log. */
#include "bk-read/select/parts.h"

/* The other options depend on reading the ledgers in their order. */
bool
parts_are_possible(const struct options *o)
{
	return (o->merge && !o->follow && o->cursor == NULL && o->from == 0 &&
	    o->to == INT64_MAX && o->skip == 0 && o->context == 0);
}

enum bk_status
parts_split_off(struct selection *s, struct bk_log_ranges *p, size_t first)
{
	struct bk_log_ranges part;
	enum bk_status status;

	if (!parts_are_possible(s->o))
		return (BK_OK);
	if ((status = bk_ranges_mark_steps(p, first)) != BK_OK)
		return (status);
	for (size_t i = p->end; !s->run->stop && i-- > first + 1;) {
		if (i >= p->end || !p->items[i].may_step_back)
			continue;
		if (!bk_ranges_split(p, i, &part))
			return (BK_ENOMEM);
		s->start_part(s->start_part_arg, &part);
		s->walk->expects_all = false;
		s->last_end = BK_END_CONFIRMED;
		while (p->end > first + 1 &&
		    p->items[p->end - 1].age != BK_AGE_MAY_MATCH)
			p->end--;
	}
	return (BK_OK);
}
