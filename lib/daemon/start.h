/*
 * start.h - the startup sequence and options that the bookie and the hub share.
 * A daemon can be started by hand, by a supervisor, or by inetd or systemd with
 * inherited sockets. It makes these calls in order:
 *
 * - bk_daemon_preinit(), before it parses its options;
 * - bk_daemon_init(), after it has parsed them;
 * - bk_daemon_bind(), before it opens its other resources;
 * - bk_daemon_announce(), once it can serve requests.
 */
#ifndef BK_START_H
#define BK_START_H

#include "daemon/conn/sockets.h"
#include "daemon/settings/guards.h"

struct bk_daemon_options {
	struct bk_opt_list listen; /* Addresses for bk_listen_bind(). */
	const char *metrics;       /* Address of the HTTP server, or NULL. */
	const char *user; /* USER or USER:GROUP to switch to, or NULL. */
	const char *pidfile;
	const char *ports_file;
	/* The daemon writes a newline to this descriptor when it is ready. -1
	 * disables that. */
	int64_t ready_fd;
	bool background;
	bool log_time;
	bool syslog;
};

/* Option table entries that fill a struct bk_daemon_options. */
/* clang-format off */
#define BK_LISTEN_OPT(o, port) \
	{0, "listen", BK_OPT_LIST, BK_OPT_CONFIG, .value = &(o)->listen, \
	    .arg = "ADDR", \
	    .help = "HOST:PORT or unix:PATH; repeatable (default " port ")"}
#define BK_DAEMON_OPTS(o) \
	{0, "metrics", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(o)->metrics, \
	    .arg = "ADDR", \
	    .help = "serve /metrics, /ready and /live over HTTP"}, \
	{'u', "user", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &(o)->user, \
	    .arg = "USER[:GROUP]", \
	    .help = "switch to this user after binding the sockets"}, \
	{0, "daemon", BK_OPT_FLAG, .value = &(o)->background, \
	    .help = "run in the background once ready"}, \
	{0, "pidfile", BK_OPT_TEXT, BK_OPT_HIDDEN, \
	    .value = &(o)->pidfile, .arg = "FILE", \
	    .help = "write the process id to FILE and lock it"}, \
	{0, "ready-fd", BK_OPT_INT, .value = &(o)->ready_fd, .arg = "FD", \
	    .help = "write a newline to FD when ready", \
	    .min = 0, .max = INT32_MAX}, \
	{0, "ports-file", BK_OPT_TEXT, BK_OPT_HIDDEN, \
	    .value = &(o)->ports_file, .arg = "FILE", \
	    .help = "write the bound addresses to FILE"}, \
	{0, "log-time", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(o)->log_time, \
	    .help = "start each log line with the date and time"}, \
	{0, "syslog", BK_OPT_FLAG, BK_OPT_CONFIG | BK_OPT_HIDDEN, \
	    .value = &(o)->syslog, .help = "log to syslog"}
/* clang-format on */

/*
 * Find the inherited sockets, and exit with EX_CONFIG if they are invalid.
 *
 * If inetd started the daemon in wait mode, also install an exit handler that
 * accepts and closes the pending connections. Without it, a usage error would
 * leave them pending, and inetd would restart the daemon immediately. The
 * handler acts only on an exit before bk_daemon_init().
 */
void bk_daemon_preinit(const char *program, struct bk_inherited *in);
/* Set up logging according to the parsed options. */
void bk_daemon_init(const struct bk_daemon_options *o,
    const struct bk_inherited *in);

/* For --test, check the listening addresses, clashes with other daemons, the
 * user and the security settings. If run as root, first switch to the user, who
 * must be able to read the files. Returns 0, or an exit status after logging an
 * error. */
int bk_daemon_test(const struct bk_daemon_options *o, struct bk_guards g);
/* Load the security settings if that has not happened yet, and warn about those
 * that are ineffective for a daemon with the sockets `s`. Call this at startup
 * and after a reload. Returns 0, or EX_CONFIG after logging an error. */
int bk_daemon_check_guards(const struct bk_sockets *s, struct bk_guards g);
/* Open the client sockets (`s`) and the HTTP sockets (`web`), lock the pid file
 * and switch the user. `fallback` is the default listening address. Returns 0,
 * or an exit status after logging an error. */
int bk_daemon_bind(const struct bk_daemon_options *o,
    const struct bk_inherited *in, const char *fallback, struct bk_sockets *s,
    struct bk_sockets *web);
/* Check that the --ports-file can be created. It is written only at the end of
 * the startup, when a failure would leave the daemon's data behind. Returns 0,
 * or an exit status after logging an error. */
int bk_daemon_check_ports_file(const struct bk_daemon_options *o);
/* Announce readiness: write the --ports-file, notify the supervisor and let the
 * parent process of --daemon exit. `who` is the daemon's name in the log.
 * Returns 0, or an exit status after logging an error. */
int bk_daemon_announce(const struct bk_daemon_options *o,
    const struct bk_sockets *s, const char *who);

/* Accept and close the connections that wait on inetd's listening socket
 * (descriptor 0), then sleep for a few seconds. A daemon that cannot serve
 * calls this so that inetd does not restart it immediately. */
void bk_inetd_reject_pending(void);

#endif
