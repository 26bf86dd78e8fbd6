/* start.c - the startup steps that the bookie and the hub share. */
#include "daemon/start.h"

#include "base/log/log.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "daemon/conn/exposure.h"
#include "daemon/conn/inetd.h"
#include "daemon/process/detach.h"
#include "daemon/process/logging.h"
#include "daemon/process/process.h"
#include "daemon/settings/clash.h"

#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sysexits.h>
#include <unistd.h>

/* If inetd started the daemon and the daemon cannot serve, it waits this long
 * before it exits. Without the delay, the daemon would be restarted so often
 * that inetd would disable the service. */
#define PAUSE_SECONDS 5

/* True while a daemon that inetd started in wait mode parses its options. If
 * the daemon exits during that time, it must first accept and close the waiting
 * connections. Otherwise inetd would restart it immediately. */
static bool reject_at_exit;

void
bk_inetd_reject_pending(void)
{
	int flags = fcntl(STDIN_FILENO, F_GETFL), fd;

	if (flags == -1 ||
	    fcntl(STDIN_FILENO, F_SETFL, flags | O_NONBLOCK) == -1)
		return;
	while ((fd = accept(STDIN_FILENO, NULL, NULL)) != -1)
		(void)close(fd);
	(void)sleep(PAUSE_SECONDS);
}

static void
at_exit(void)
{
	if (reject_at_exit)
		bk_inetd_reject_pending();
}

/* Under inetd, standard error is the listening socket or the client's
 * connection, so log to syslog instead. */
static void
avoid_socket(const struct bk_inherited *in)
{
	if (in->how == BK_START_INETD_NOWAIT ||
	    (in->how == BK_START_INETD_WAIT && bk_inetd_has_stderr()))
		bk_logging_to_syslog();
}

void
bk_daemon_preinit(const char *program, struct bk_inherited *in)
{
	const char *why;

	bk_log_init(program, BK_LOG_INFO, true);
	bk_daemon_detach_local();
	if (bk_inherited_find(in, &why) != 0) {
		bk_log(BK_LOG_ERROR,
		    "cannot use the sockets passed by systemd or inetd: %s",
		    why);
		exit(EX_CONFIG);
	}
	avoid_socket(in);
	/* In inetd's wait mode, standard error is the listening socket, and
	 * writing a usage error to it raises SIGPIPE. Ignore that signal. */
	if (in->how == BK_START_INETD_WAIT) {
		bk_daemon_ignore_signals();
		reject_at_exit = atexit(at_exit) == 0;
	}
}

void
bk_daemon_init(const struct bk_daemon_options *o, const struct bk_inherited *in)
{
	struct bk_logging_config config = {
	    .quiet = bk_common.quiet,
	    .verbose = bk_common.verbose,
	    .time = o->log_time,
	    .syslog = o->syslog,
	};

	reject_at_exit = false;
	bk_logging_init(&config);
	avoid_socket(in);
}

static int
test_address(const char *text)
{
	if (bk_listen_is_address(text))
		return (0);
	bk_log(BK_LOG_ERROR,
	    "%s: invalid address; expected PORT, HOST:PORT or unix:PATH", text);
	return (EX_CONFIG);
}

int
bk_daemon_test(const struct bk_daemon_options *o, struct bk_guards g)
{
	int status = o->metrics == NULL ? 0 : test_address(o->metrics);
	struct bk_trust *trust;
	size_t i;

	for (i = 0; i < o->listen.n && status == 0; i++)
		status = test_address(o->listen.values[i]);
	if (bk_clashes_report(bk_config_self(), BK_LOG_ERROR) > 0)
		status = EX_CONFIG;
	if (status == 0 && o->user != NULL)
		status = bk_daemon_drop_privileges(o->user, geteuid() != 0);
	if (status != 0)
		return (status);
	g.listen = o->listen.values;
	g.nlisten = o->listen.n;
	if (bk_trust_config_open(&trust) == -1 ||
	    bk_guards_check(&g, trust, BK_LOG_ERROR) == -1)
		return (EX_CONFIG);
	return (g.lacks_address ? bk_exposure_check(trust, g.has_regions) : 0);
}

int
bk_daemon_check_guards(const struct bk_sockets *s, struct bk_guards g)
{
	struct bk_trust *trust;

	if (bk_trust_config_open(&trust) == -1)
		return (EX_CONFIG);
	g.listen = (const char *const *)s->names;
	g.nlisten = s->n;
	/* An expired certificate is not fatal, because peers that do not use
	 * TLS can still be served. */
	(void)bk_guards_check(&g, trust, BK_LOG_WARNING);
	return (g.lacks_address ? bk_exposure_check(trust, g.has_regions) : 0);
}

int
bk_daemon_check_ports_file(const struct bk_daemon_options *o)
{
	char dir[PATH_MAX];

	if (o->ports_file == NULL)
		return (0);
	(void)strlcpy(dir, o->ports_file, sizeof(dir));
	if (eaccess(dirname(dir), W_OK | X_OK) == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "%s: %s", o->ports_file, strerror(errno));
	return (EX_CANTCREAT);
}

int
bk_daemon_bind(const struct bk_daemon_options *o, const struct bk_inherited *in,
    const char *fallback, struct bk_sockets *s, struct bk_sockets *web)
{
	int status;

	(void)bk_clashes_report(bk_config_self(), BK_LOG_WARNING);
	status = bk_sockets_open(s, &o->listen, in, fallback);
	if (status == 0)
		status = bk_sockets_open_web(web, o->metrics, in);
	if (status == 0 && o->pidfile != NULL)
		status = bk_daemon_pidfile(o->pidfile);
	if (status == 0 && o->user != NULL)
		status = bk_daemon_drop_privileges(o->user, false);
	return (status);
}

int
bk_daemon_announce(const struct bk_daemon_options *o,
    const struct bk_sockets *s, const char *who)
{
	size_t i;
	int status = 0;

	if (o->ports_file != NULL)
		status = bk_sockets_write_file(s, o->ports_file);
	if (status != 0)
		return (status);
	for (i = 0; i < s->n; i++)
		bk_log(BK_LOG_INFO, "%s: serving %s", who, s->names[i]);
	bk_notify_ready((int)o->ready_fd);
	bk_daemon_ready();
	return (0);
}
