/* release_check.c - finds the oldest usable release, and warns about older servers. */
#include "bk-ledger/status/checks.h"

#include "bk-ledger/common/releases.h"
#include "meta/chain/lag_permission.h"

#include <string.h>

#define SERVERS_TIMEOUT (10 * BK_SECOND)

static void
warn_about(void *health, const char *server)
{
	health_warning(health, HEALTH_METADATA,
	    "%s runs an older release, which does not support logs with unsorted times",
	    server);
	health_fix(health, "man bk-upgrade",
	    "restart it with " BK_LAG_RELEASE " or later");
}

enum bk_status
check_releases(struct survey *v)
{
	enum bk_status status = releases_oldest(v->runtime, &v->oldest_release);
	int64_t outer;

	if (status != BK_OK || strcmp(v->oldest_release, BK_LAG_RELEASE) != 0)
		return (status);
	outer = bk_fiber_limit(v->runtime->env, SERVERS_TIMEOUT);
	status = releases_each_older_server(v->runtime, false, warn_about,
	    v->health);
	bk_fiber_unlimit(outer);
	return (status == BK_EACCESS ? BK_OK : status);
}
