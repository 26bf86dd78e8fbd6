/*
 * admin_command.c - sends admin commands to a bookie, sets its admin flags, and
 * waits for the bookie to react.
 */
#include "bk-ledger/common/bookie/admin_command.h"

#include "base/log/log.h"
#include "config/opt/common.h"
#include "connect/activate.h"

#include <bsd/string.h>
#include <stdio.h>
#include <sysexits.h>

#define PICKUP_TIMEOUT (5 * BK_SECOND)
/* How long to wait for a bookie to become read-only or writable. This outlasts
 * the registration of a bookie that has just crashed. */
#define MODE_TIMEOUT (15 * BK_SECOND)
#define EXIT_TIMEOUT (60 * BK_SECOND)
#define POLL_INTERVAL (20 * BK_MS)

static void
on_progress(void *arg, enum bk_status status, const char *text)
{
	const char *const *bookie = arg;

	(void)status;
	if (bk_common.verbose > 0)
		bk_log(BK_LOG_INFO, "bookie %s: %s", *bookie, text);
}

/* A bookie with a persistent registration may have exited because it was idle.
 * Commands pass through the metadata store, so only a connection starts it. */
static void
start_if_idle(struct bk_runtime *s, const char *bookie)
{
	const struct bk_bookie_info *b;
	const struct bk_endpoint *e;
	struct bk_node_stat stat;

	if (s->registry != NULL &&
	    bk_registration_stat(&s->tree, bookie, &stat) == BK_OK &&
	    stat.owner == 0 &&
	    (b = bk_registry_find(s->registry, bookie)) != NULL &&
	    b->service != NULL && (e = bk_service_endpoint(b->service)) != NULL)
		bk_activate_endpoint(s->env, e);
}

enum bk_status
admin_command_send(struct bk_runtime *s, const char *bookie, const char *verb,
    const char *arg, char *text, size_t size)
{
	char reply[BK_ADMIN_CMD_TEXT_MAX + 1];
	enum bk_status status;

	start_if_idle(s, bookie);
	status = bk_admin_cmd_send(&s->tree, bookie, verb, arg, PICKUP_TIMEOUT,
	    on_progress, &bookie, reply);
	(void)strlcpy(text, reply, size);
	return (status);
}

struct state_query {
	struct bk_event answered;
	uint64_t ticket;
	char *text;
};

static void
on_state(void *arg, const struct bk_response *resp)
{
	struct state_query *q = arg;
	enum bk_status status =
	    resp->status == BK_OK ? BK_EACCESS : BK_EUNREACHABLE;

	q->ticket = 0;
	if (resp->body.len > 0) {
		(void)snprintf(q->text, BK_ADMIN_CMD_TEXT_MAX + 1, "%.*s",
		    (int)resp->body.len, (const char *)resp->body.data);
		status = BK_OK;
	}
	bk_event_complete(&q->answered, status);
}

enum bk_status
admin_query_state(struct bk_runtime *s, const char *bookie, int64_t timeout,
    char text[BK_ADMIN_CMD_TEXT_MAX + 1])
{
	static const struct bk_request req = {.op = BK_OP_BOOKIE_INFO,
	    .version = 3,
	    .requested_info = BK_INFO_STATE};
	enum bk_status status = bk_admin_cmd_send(&s->tree, bookie, "compact",
	    "status", timeout, NULL, NULL, text);
	struct state_query q = {.text = text};
	struct bk_peer *peer;

	if (status != BK_EACCESS ||
	    (peer = s->env->ops->peer(s->env, bookie)) == NULL)
		return (status);
	q.ticket = s->env->ops->send(s->env, peer, &req, BK_REQUEST_TIMEOUT,
	    on_state, &q);
	if (q.ticket != 0)
		status = bk_event_wait(s->env, &q.answered, timeout);
	bk_env_cancel(s->env, &q.ticket);
	return (status);
}

int
admin_command_report(const char *bookie, enum bk_status status,
    const char *text)
{
	switch (status) {
	case BK_ENONODE:
		bk_log(BK_LOG_ERROR,
		    "bookie %s: cannot send admin command: the bookie is "
		    "not running or is not a bk-bookied",
		    bookie);
		return (EX_UNAVAILABLE);
	case BK_ETIMEOUT:
	case BK_EUNREACHABLE:
		bk_log(BK_LOG_ERROR,
		    "bookie %s: no response to the admin command; check "
		    "that the bookie is running",
		    bookie);
		return (EX_UNAVAILABLE);
	default:
		bk_log(BK_LOG_ERROR, "bookie %s: %s%s%s", bookie,
		    bk_status_text(status), text[0] != '\0' ? ": " : "", text);
		return (bk_status_exit(status));
	}
}

enum bk_status
admin_flags_set(struct bk_runtime *s, const char *bookie, unsigned which,
    bool on)
{
	enum bk_status status = bk_admin_flag_set(&s->tree, bookie, which, on);

	if (status == BK_OK)
		start_if_idle(s, bookie);
	return (status);
}

enum bk_status
admin_flags_read(struct bk_runtime *s, const char *bookie, unsigned *which)
{
	return (bk_admin_flags_read(&s->tree, bookie, which));
}

/* Run the event loop briefly, so that the list of registered bookies is
 * updated, and return true. Return false without waiting if the time `end` has
 * passed. */
static bool
poll_until(struct bk_runtime *s, int64_t end)
{
	if (bk_now(s->env) > end)
		return (false);
	(void)bk_sleep(s->env, POLL_INTERVAL);
	return (true);
}

bool
admin_await_mode(struct bk_runtime *s, const char *bookie, bool readonly)
{
	int64_t end = bk_now(s->env) + MODE_TIMEOUT;
	const struct bk_bookie_info *b;

	do {
		b = bk_registry_find(s->registry, bookie);
		if (b != NULL && b->writable == !readonly &&
		    b->readonly == readonly)
			return (true);
	} while (poll_until(s, end));
	return (bk_registry_find(s->registry, bookie) == NULL);
}

bool
admin_await_exit(struct bk_runtime *s, const char *bookie,
    const volatile sig_atomic_t *stop)
{
	int64_t end = bk_now(s->env) + EXIT_TIMEOUT;

	do {
		if (bk_registry_find(s->registry, bookie) == NULL)
			return (true);
	} while (*stop == 0 && poll_until(s, end));
	return (false);
}
