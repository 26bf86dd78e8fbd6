/* main.c - parses the options of bk-bookied and selects how to run. */
#include "bk-bookied/conf/options.h"
#include "bk-bookied/conf/paths.h"
#include "bk-bookied/daemon/bookie.h"
#include "bk-bookied/daemon/local.h"
#include "bk-bookied/io/heap.h"
#include "bk-bookied/offline/offline.h"

#include "base/log/log.h"
#include "bk-bookied/daemon/admin_socket.h"
#include "config/keys/trust_config.h"
#include "daemon/process/process.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* Pass the connection on standard input to the bookie that runs on dir. */
static int
send_connection(const char *dir)
{
	if (admin_send_connection(dir, STDIN_FILENO) == 0)
		return (EX_OK);
	if (errno == ENOENT || errno == ECONNREFUSED) {
		bk_log(BK_LOG_ERROR,
		    "%s: no bookie is running on this directory; inetd's "
		    "nowait mode needs one",
		    dir);
		return (EX_UNAVAILABLE);
	}
	bk_log(BK_LOG_ERROR, "%s: cannot pass the connection to the bookie: %s",
	    dir, strerror(errno));
	return (errno == EACCES || errno == EPERM ? EX_NOPERM : EX_OSERR);
}

/* Pass inetd's connection to the bookie that is already running. */
static int
forward_connection(const struct options *o)
{
	struct paths paths;
	int status = paths_resolve(&paths, o);

	if (status == 0)
		status = send_connection(paths.data[0]);
	paths_fini(&paths);
	return (status);
}

int
main(int argc, char **argv)
{
	struct bk_inherited in;
	struct options options;
	int status;

	heap_init();
	bk_daemon_preinit("bk-bookied", &in);
	options_parse(&options, argc, argv);
	bk_daemon_init(&options.run, &in);
	if (options.keygen != NULL)
		return (bk_keygen(options.keygen));
	if (options.local > 0 || in.how == BK_START_INETD_NOWAIT)
		options_warn_delegated(&options);
	if (options.test)
		return (bookie_test(&options));
	if (offline_requested(&options))
		return (offline_run(&options, &in));
	bk_daemon_ignore_signals();
	if (in.how == BK_START_INETD_NOWAIT)
		return (forward_connection(&options));
	if (options.run.background)
		bk_daemon_fork();
	status =
	    options.local > 0 ? local_run(&options) : bookie_run(&options, &in);
	if (status != EX_OK && in.how == BK_START_INETD_WAIT)
		bk_inetd_reject_pending();
	return (status);
}
