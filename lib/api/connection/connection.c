/* connection.c - connects to the cluster, and checks the arguments of calls. */
#include "api/connection/api.h"

#include "api/isolation/isolation.h"
#include "base/backoff.h"
#include "base/os/std_fds.h"
#include "meta/chain/chain.h"

#include <errno.h>
#include <event2/event.h>
#include <stdlib.h>
#include <sys/param.h>

#define DEFAULT_TIMEOUT (60 * BK_SECOND)
#define DEFAULT_ENTRY_TIMEOUT (120 * BK_SECOND)
/* By how much the ledger client's own limit exceeds that of an appender. */
#define CLIENT_MARGIN (10 * BK_SECOND)
#define HUB_MARGIN (100 * BK_MS)
#define RESERVE_PAUSE (2 * BK_MS)
#define RESERVE_PAUSE_MAX (32 * BK_MS)

int64_t
bk_api_timeout(const struct bk_connection *c)
{
	return (c->timeout != 0 ? c->timeout : DEFAULT_TIMEOUT);
}

int64_t
bk_api_entry_timeout(const struct bk_connection *c)
{
	return (c->timeout != 0 ? c->timeout : DEFAULT_ENTRY_TIMEOUT);
}

int64_t
bk_api_hub_precision(const struct bk_connection *c)
{
	return (MIN(bk_api_timeout(c) / 16, BK_SECOND));
}

int64_t
bk_api_hub_timeout(const struct bk_connection *c)
{
	return (bk_api_timeout(c) + bk_api_hub_precision(c) + HUB_MARGIN);
}

int
bk_api_check(const struct bk_api_call *call, unsigned flags, bool is_log)
{
	if ((call->flags & ~flags) != 0)
		return (bk_api_fail(call->why, BK_INVALID,
		    "this function does not accept the flags %#x",
		    call->flags & ~flags));
	if (is_log && (call->name == NULL || !bk_named_log_valid(call->name)))
		return (bk_api_fail(call->why, BK_INVALID,
		    "'%s' is not a valid log name",
		    call->name != NULL ? call->name : ""));
	if (call->ledger < 0 ||
	    (call->position != NULL &&
		(call->position->ledger < 0 || call->position->entry < 0)))
		return (bk_api_fail(call->why, BK_INVALID,
		    "a ledger id or entry id is negative"));
	return (BK_OK);
}

int
bk_api_reserve(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	int64_t pause = 0;

	while (c->is_reserved)
		if (bk_sleep(bk_loop_env(c->loop),
			bk_backoff(&pause, RESERVE_PAUSE, RESERVE_PAUSE_MAX)) !=
		    BK_OK)
			return (bk_api_fail(call->why, BK_UNAVAILABLE,
			    "timed out waiting for the cluster"));
	c->is_reserved = true;
	*c->logged = '\0';
	return (BK_OK);
}

static int
open_runtime(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	const struct bk_runtime_config config = {
	    .loop = c->loop,
	    .cluster = c->common.cluster,
	    .auth_file = c->common.auth_file,
	    .bookies = true,
	    .need_bookies = true,
	    .timeout = MIN(c->timeout, BK_META_TIMEOUT),
	};
	enum bk_status status = bk_runtime_open(&config, &c->runtime);

	if (status != BK_OK)
		return (bk_api_report_logged(call, bk_api_result(status)));
	c->runtime->client.thread_loop = c->loop;
	c->runtime->client.outlasts_outages = true;
	c->runtime->client.has_default_limit = c->timeout == 0;
	c->runtime->client.add_timeout =
	    bk_api_entry_timeout(c) + CLIENT_MARGIN;
	return (BK_OK);
}

int
bk_api_need_runtime(struct bk_api_call *call)
{
	struct bk_connection *c = call->c;
	int result;

	if (c->runtime != NULL) {
		if (c->runtime->moved[0] != '\0')
			return (bk_api_fail(call->why, bk_api_result(BK_EMOVED),
			    "%s", c->runtime->moved));
		bk_meta_sync(c->runtime->meta, c->runtime->tree.root,
		    bk_meta_ignore, NULL);
		if (!c->runtime->demand)
			return (BK_OK);
	}
	if ((result = bk_api_reserve(call)) != BK_OK)
		return (result);
	if (c->runtime == NULL)
		result = open_runtime(call);
	else if (c->runtime->demand)
		bk_runtime_revive_bookies(c->runtime);
	c->is_reserved = false;
	return (result);
}

/* Return whether the dynamic linker has bound libevent's names to another library, which
 * can happen if libbk was built without libevent's archive. libev defines only the first
 * of these two functions. */
static bool
is_libevent_shadowed(void)
{
	return (strtoul(event_get_version(), NULL, 10) !=
	    event_get_version_number() >> 24);
}

int
bk_connect(const char *settings, struct bk_connection **connection)
{
	struct bk_api_call call = {.settings = settings};
	const char *why;
	int result;

	*connection = NULL;
	if (is_libevent_shadowed())
		return (bk_api_fail(bk_api_why(), BK_SYSTEM,
		    "libev or a similar library hides the functions of "
		    "libevent; rebuild libbk with libevent_core.a, or load "
		    "libevent_core first"));
	if ((why = bk_isolation_init()) != NULL)
		return (bk_api_fail(bk_api_why(), BK_SYSTEM,
		    "cannot initialize the library: %s", why));
	if (bk_std_fds_reserve() == -1 || (call.c = bk_api_start()) == NULL)
		return (bk_api_fail(bk_api_why(), BK_SYSTEM,
		    "cannot create a connection: %s", strerror(errno)));
	result = bk_api_call(&call, bk_api_configure);
	/* A program that names its hubs may have no access to the metadata
	 * store, so it connects there only when it uses a ledger or a log. */
	if (result == BK_OK && call.c->hub == NULL)
		result = bk_api_call(&call, bk_api_need_runtime);
	if (result == BK_OK)
		*connection = call.c;
	else
		bk_api_release(call.c);
	return (result);
}

void
bk_disconnect(struct bk_connection *connection)
{
	if (connection != NULL && bk_api_is_usable(connection))
		bk_api_release(connection);
}
