/*
 * outage.c - logs the start and the end of an outage of the hubs, and keeps its cause.
 *
 * The hub client reports only stalled requests. An idle subscription has none, and a
 * request that has timed out is no longer stalled, so a timer also looks for hung hubs.
 */
#include "api/api_impl.h"

#include "base/log/log.h"
#include "client/hub/hub_silence.h"

#include <stdio.h>

#define INTERVAL BK_SECOND
/* Checks are counted instead of time, because this process may have been suspended. */
#define SILENT_CHECKS 3

static void
set_cause(struct bk_connection *c, const char *cause)
{
	if (strcmp(c->hub_outage, cause) == 0)
		return;
	(void)pthread_mutex_lock(&c->lock);
	bk_api_name_settings(c->hub_outage, cause);
	(void)pthread_mutex_unlock(&c->lock);
	bk_log(BK_LOG_WARNING, "%s",
	    *cause != '\0' ? cause : "hubs are responding again");
}

void
bk_api_outage_check(void *connection)
{
	struct bk_connection *c = connection;
	struct bk_hub *hub = c->hubs->hub;
	const char *silent = bk_hub_find_silent(hub, INTERVAL);
	char cause[BK_API_TEXT];

	c->silent_checks = silent != NULL ? c->silent_checks + 1 : 0;
	if (silent == NULL && !bk_hub_is_stalled(hub) &&
	    bk_hub_is_connected(hub)) {
		set_cause(c, "");
	} else if (silent != NULL && c->silent_checks >= SILENT_CHECKS &&
	    *c->hub_outage == '\0') {
		(void)snprintf(cause, sizeof(cause), "hub %s is not responding",
		    silent);
		set_cause(c, cause);
	}
	if (c->is_consumer || *c->hub_outage != '\0')
		bk_timer_set(c->outage_timer, INTERVAL);
}

void
bk_api_outage_event(void *connection, bool is_over, const char *what)
{
	struct bk_connection *c = connection;

	if (c->hubs == NULL)
		return;
	if (bk_hub_is_stalled(c->hubs->hub))
		set_cause(c, what);
	else if (!is_over) /* A hub has denied a permission. */
		bk_log(BK_LOG_WARNING, "%s", what);
	bk_timer_set(c->outage_timer, 0);
}
