/*
 * process.h - process setup for daemons: running in the background, the pid
 * file, dropping privileges, ignored signals and the descriptor limit.
 */
#ifndef BK_PROCESS_H
#define BK_PROCESS_H

/* Fork, and return in the child. The parent exits 0 once the child calls
 * bk_daemon_ready(), or with the child's status if the child exits first. Exits
 * with EX_OSERR if the fork fails. Call this before creating any thread, loop
 * or lock. */
void bk_daemon_fork(void);
/* Signal readiness, so that the parent process waiting in bk_daemon_fork()
 * exits. Also switch the log to syslog, and redirect the standard descriptors
 * to /dev/null. Does nothing in a foreground process. */
void bk_daemon_ready(void);

/* Write the pid file and lock it for the life of the process. Returns 0, or an
 * exit status after logging an error. */
int bk_daemon_pidfile(const char *path);

/* Switch permanently to USER or USER:GROUP, and verify the switch. With
 * `dry_run`, only check that they exist. Returns 0, or an exit status after
 * logging an error. */
int bk_daemon_drop_privileges(const char *user, bool dry_run);

/* Ignore the signals that the daemons do not use and that would otherwise
 * terminate the process. */
void bk_daemon_ignore_signals(void);
/* Raise the limit on open descriptors to the hard limit. Returns the new limit,
 * capped at 1048576. */
long bk_daemon_raise_descriptors(void);

#endif
