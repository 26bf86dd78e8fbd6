/* orders.c - dispatches admin commands by verb and sends their replies. */
#include "bk-bookied/daemon/orders.h"

#include "base/log.h"
#include "bk-bookied/daemon/upkeep.h"

#include <stdlib.h>
#include <string.h>

struct orders {
	struct orders_config config;
	struct bk_orders *receiver;
	struct upkeep *upkeep;
	bk_done_cb *ready;
	void *ready_arg;
};

static void
send_progress(void *arg, uint64_t id, const char *text)
{
	struct orders *o = arg;

	bk_order_progress(o->receiver, id, text);
}

static void
send_reply(void *arg, uint64_t id, enum bk_status status, const char *text)
{
	struct orders *o = arg;

	bk_order_answer(o->receiver, id, status, text);
}

/* bk-ledger sends "leave" once no ledger needs this bookie's entries. */
static void
run_leave(struct orders *o, uint64_t id, const char *arg)
{
	(void)arg;
	send_reply(o, id, BK_OK, "");
	o->config.retired(o->config.arg);
}

static void
run_compact(struct orders *o, uint64_t id, const char *arg)
{
	upkeep_compact(o->upkeep, id, arg);
}

static void
run_scrub(struct orders *o, uint64_t id, const char *arg)
{
	upkeep_scrub(o->upkeep, id, arg);
}

/* Each handler replies to its command, either immediately or when it is done. */
static const struct {
	const char *verb;
	void (*run)(struct orders *o, uint64_t id, const char *arg);
} table[] = {
    {"leave", run_leave},
    {"compact", run_compact},
    {"scrub", run_scrub},
};

static void
on_command(void *arg, uint64_t id, const char *verb, const char *command_arg)
{
	struct orders *o = arg;

	for (size_t i = 0; i < sizeof(table) / sizeof(*table); i++) {
		if (strcmp(verb, table[i].verb) != 0)
			continue;
		bk_log(BK_LOG_INFO, "admin command: %s %s", verb, command_arg);
		table[i].run(o, id, command_arg);
		return;
	}
	bk_log(BK_LOG_WARNING, "ignored unknown admin command '%s'", verb);
	send_reply(o, id, BK_EINVAL, "this bookie knows no such order");
}

static void
on_flags(void *arg, unsigned flags)
{
	struct orders *o = arg;

	o->config.flags_changed(o->config.arg, flags);
}

static const struct bk_orders_events events = {
    .order = on_command,
    .standing = on_flags,
};

static void
on_ready(void *arg, enum bk_status status)
{
	struct orders *o = arg;

	o->ready(o->ready_arg, status);
}

struct orders *
orders_new(struct bk_loop *loop, const struct orders_config *config,
    bk_done_cb *ready, void *ready_arg)
{
	struct orders *o = calloc(1, sizeof(*o));
	struct upkeep_config upkeep = {
	    .store = config->store,
	    .gc = config->gc,
	    .progress = send_progress,
	    .reply = send_reply,
	    .arg = o,
	};

	if (o == NULL)
		return (NULL);
	o->config = *config;
	o->ready = ready;
	o->ready_arg = ready_arg;
	o->upkeep = upkeep_new(loop, &upkeep);
	if (o->upkeep != NULL)
		o->receiver = bk_orders_new(config->tree, config->bookie_id,
		    &events, on_ready, o);
	if (o->receiver != NULL)
		return (o);
	upkeep_free(o->upkeep);
	free(o);
	return (NULL);
}

void
orders_stop(struct orders *o)
{
	if (o == NULL)
		return;
	bk_orders_stop(o->receiver);
	upkeep_stop(o->upkeep);
}

void
orders_free(struct orders *o)
{
	if (o == NULL)
		return;
	bk_orders_free(o->receiver);
	upkeep_free(o->upkeep);
	free(o);
}
