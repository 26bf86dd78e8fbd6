/*
 * admin_commands.c - dispatches admin commands by verb and sends their replies.
 */
#include "bk-bookied/daemon/admin_commands.h"

#include "base/log.h"
#include "bk-bookied/daemon/maintenance.h"

#include <stdlib.h>
#include <string.h>

struct admin_commands {
	struct admin_commands_config config;
	struct bk_admin_inbox *receiver;
	struct maintenance *maintenance;
	bk_done_cb *ready;
	void *ready_arg;
};

static void
send_progress(void *arg, uint64_t id, const char *text)
{
	struct admin_commands *o = arg;

	bk_admin_cmd_progress(o->receiver, id, text);
}

static void
send_reply(void *arg, uint64_t id, enum bk_status status, const char *text)
{
	struct admin_commands *o = arg;

	bk_admin_cmd_respond(o->receiver, id, status, text);
}

/* bk-ledger sends "leave" once no ledger needs this bookie's entries. */
static void
run_leave(struct admin_commands *o, uint64_t id, const char *arg)
{
	(void)arg;
	send_reply(o, id, BK_OK, "");
	o->config.retired(o->config.arg);
}

static void
run_compact(struct admin_commands *o, uint64_t id, const char *arg)
{
	maintenance_compact(o->maintenance, id, arg);
}

static void
run_scrub(struct admin_commands *o, uint64_t id, const char *arg)
{
	maintenance_scrub(o->maintenance, id, arg);
}

/*
 * Each handler replies to its command, either immediately or when it is done.
 */
static const struct {
	const char *verb;
	void (*run)(struct admin_commands *o, uint64_t id, const char *arg);
} table[] = {
    {"leave", run_leave},
    {"compact", run_compact},
    {"scrub", run_scrub},
};

static void
on_command(void *arg, uint64_t id, const char *verb, const char *command_arg)
{
	struct admin_commands *o = arg;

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
	struct admin_commands *o = arg;

	o->config.flags_changed(o->config.arg, flags);
}

static const struct bk_admin_inbox_events events = {on_command, on_flags};

static void
on_ready(void *arg, enum bk_status status)
{
	struct admin_commands *o = arg;

	o->ready(o->ready_arg, status);
}

struct admin_commands *
admin_commands_new(struct bk_loop *loop,
    const struct admin_commands_config *config, bk_done_cb *ready,
    void *ready_arg)
{
	struct admin_commands *o = calloc(1, sizeof(*o));
	struct maintenance_config maintenance = {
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
	o->maintenance = maintenance_new(loop, &maintenance);
	if (o->maintenance != NULL)
		o->receiver = bk_admin_inbox_new(config->tree,
		    config->bookie_id, &events, on_ready, o);
	if (o->receiver != NULL)
		return (o);
	maintenance_free(o->maintenance);
	free(o);
	return (NULL);
}

void
admin_commands_stop(struct admin_commands *o)
{
	if (o == NULL)
		return;
	bk_admin_inbox_stop(o->receiver);
	maintenance_stop(o->maintenance);
}

void
admin_commands_free(struct admin_commands *o)
{
	if (o == NULL)
		return;
	bk_admin_inbox_free(o->receiver);
	maintenance_free(o->maintenance);
	free(o);
}
