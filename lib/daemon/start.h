/*
 * start.h - how a daemon is started: by hand, by a supervisor, or by inetd or
 * systemd with sockets; and the options that say so (cli.md 1.5, 3.6).
 *
 *	bk_daemon_enter(program, &in);
 *	... parse the options ...
 *	bk_daemon_entered(&o->run, &in);
 *	... bk_daemon_bind(), open what is needed, serve ...
 *	bk_daemon_serving(&o->run, &sockets, who);
 */
#ifndef BK_START_H
#define BK_START_H

#include "daemon/sockets.h"

struct bk_daemon_options {
	struct bk_opt_list listen; /* addresses, as bk_listen_bind() takes */
	const char *metrics;       /* another, for web.h; NULL: none */
	const char *user;          /* USER or USER:GROUP */
	const char *pidfile;
	const char *ports_file;
	int64_t ready_fd; /* -1: none */
	bool background;
	bool log_time;
	bool syslog;
};

/* Lines of an option table, for a struct bk_daemon_options; the first ones are
 * shown by --help. */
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

/* First of all: find what we were handed; exits 78 when that makes no sense.
 * Until bk_daemon_entered() an exit turns inetd away. */
void bk_daemon_enter(const char *program, struct bk_inherited *in);
/* The options are known: begin to log. */
void bk_daemon_entered(const struct bk_daemon_options *o,
    const struct bk_inherited *in);

/* For --test: 0, or the exit status after saying what is wrong. */
int bk_daemon_test(const struct bk_daemon_options *o);
/* Open the sockets, s for clients and web for web.h; lock the pid file, become the
 * user. 0, or the exit status after saying why. fallback: where to listen when
 * nothing is said. */
int bk_daemon_bind(const struct bk_daemon_options *o,
    const struct bk_inherited *in, const char *fallback, struct bk_sockets *s,
    struct bk_sockets *web);
/* It serves: write the ports file, tell who started us, let a waiting parent
 * go. who names it in the log. 0, or the exit status after saying why. */
int bk_daemon_serving(const struct bk_daemon_options *o,
    const struct bk_sockets *s, const char *who);

/* Descriptor 0 listens, and we cannot serve: end the connections that wait, so
 * that inetd does not start us again at once, and stay for a moment. */
void bk_inetd_turn_away(void);

#endif
