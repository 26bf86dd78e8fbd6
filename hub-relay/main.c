/* main.c - parses the options of hub-relay and runs the mode they select. */
#include "config/keys/trust_config.h"
#include "daemon/process/process.h"
#include "hub-relay/admin/delete.h"
#include "hub-relay/admin/ignored.h"
#include "hub-relay/admin/list.h"
#include "hub-relay/admin/unlink.h"
#include "hub-relay/admin/wipe.h"
#include "hub-relay/daemon/proxy.h"
#include "hub-relay/daemon/relay.h"

#include <sysexits.h>

int
main(int argc, char **argv)
{
	struct bk_inherited in;
	struct options options;
	int status;

	bk_daemon_preinit("hub-relay", &in);
	options_parse(&options, argc, argv);
	bk_daemon_init(&options.run, &in);
	ignored_warn(&options, in.how == BK_START_INETD_NOWAIT);
	if (options.keygen != NULL)
		return (bk_keygen(options.keygen));
	if (options.test)
		return (relay_test(&options));
	if (options.list != NULL)
		return (list(&options));
	if (options.delete)
		return (delete_command(&options));
	if (options.unlink != NULL)
		return (unlink_command(&options));
	if (options.wipe)
		return (wipe(&options));
	bk_daemon_ignore_signals();
	if (in.how == BK_START_INETD_NOWAIT)
		return (proxy_run(&options));
	if (options.run.background)
		bk_daemon_fork();
	status = relay_run(&options, &in);
	if (status != EX_OK && in.how == BK_START_INETD_WAIT)
		bk_inetd_reject_pending();
	return (status);
}
