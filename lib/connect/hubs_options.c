/* hubs_options.c - checks the common options of a program that uses hubs. */
#include "config/opt/common.h"
#include "connect/hubs.h"

void
bk_hubs_warn_ignored(const char *hub)
{
	if (hub != NULL)
		bk_opt_warn_ignored((const char *[]){"auth-file", "cluster",
					NULL},
		    "while --hub, HUB or the setting hub names the hubs");
	if (hub != NULL || bk_common.cluster != NULL)
		bk_opt_warn_ignored((const char *[]){"compression", NULL},
		    "on hubs that are already running");
}
