/* orders.c - a table of orders. */
#include "bk-bookied/daemon/orders.h"
#include "base/log.h"
#include "bk-bookied/daemon/bookie_impl.h"
#include "bk-bookied/daemon/upkeep.h"

#include <stdlib.h>
#include <string.h>

struct orders {
	struct bookie *bookie;
	struct bk_orders *taken;
	bk_done_cb *ready;
	void *arg;
};

/* One order: carried out at once, or begun; in any case answered with
 * orders_answer(), some time. */
typedef void obey_fn(struct orders *o, uint64_t id, const char *arg);

/* Retired: nothing lies here any more that anyone needs. */
static void
obey_leave(struct orders *o, uint64_t id, const char *arg)
{
	(void)arg;
	orders_answer(o, id, BK_OK, "");
	bookie_retire(o->bookie);
}

static void
obey_compact(struct orders *o, uint64_t id, const char *arg)
{
	upkeep_compact(o->bookie->upkeep, id, arg);
}

static void
obey_scrub(struct orders *o, uint64_t id, const char *arg)
{
	upkeep_scrub(o->bookie->upkeep, id, arg);
}

static const struct {
	const char *verb;
	obey_fn *obey;
} table[] = {
    {"leave", obey_leave},
    {"compact", obey_compact},
    {"scrub", obey_scrub},
};

static void
on_order(void *arg, uint64_t id, const char *verb, const char *order_arg)
{
	struct orders *o = arg;
	size_t i;

	for (i = 0; i < sizeof(table) / sizeof(*table); i++) {
		if (strcmp(verb, table[i].verb) != 0)
			continue;
		bk_log(BK_LOG_INFO, "admin command: %s %s", verb, order_arg);
		table[i].obey(o, id, order_arg);
		return;
	}
	bk_log(BK_LOG_WARNING, "ignored unknown admin command '%s'", verb);
	orders_answer(o, id, BK_EINVAL, "this bookie knows no such order");
}

static void
on_standing(void *arg, unsigned which)
{
	struct orders *o = arg;

	bookie_standing(o->bookie, which);
}

static const struct bk_orders_events events = {
    .order = on_order,
    .standing = on_standing,
};

static void
on_ready(void *arg, enum bk_status status)
{
	struct orders *o = arg;

	o->ready(o->arg, status);
}

struct orders *
orders_new(const struct bk_tree *tree, const char *bookie_id, struct bookie *b,
    bk_done_cb *ready, void *arg)
{
	struct orders *o = calloc(1, sizeof(*o));

	if (o == NULL)
		return (NULL);
	o->bookie = b;
	o->ready = ready;
	o->arg = arg;
	o->taken = bk_orders_new(tree, bookie_id, &events, on_ready, o);
	if (o->taken == NULL) {
		free(o);
		return (NULL);
	}
	return (o);
}

void
orders_stop(struct orders *o)
{
	if (o != NULL)
		bk_orders_stop(o->taken);
}

void
orders_free(struct orders *o)
{
	if (o == NULL)
		return;
	bk_orders_free(o->taken);
	free(o);
}

void
orders_progress(struct orders *o, uint64_t id, const char *text)
{
	bk_order_progress(o->taken, id, text);
}

void
orders_answer(struct orders *o, uint64_t id, enum bk_status status,
    const char *text)
{
	bk_order_answer(o->taken, id, status, text);
}
