/*
 * inetd.h - support for programs that are started once per connection by inetd
 * (nowait mode), tcpserver or systemd. The connection is their standard input,
 * and often their standard output and standard error too.
 */
#ifndef BK_INETD_H
#define BK_INETD_H

/* Return whether standard input is a socket, and if so enable keepalive to
 * detect a dead peer. If standard error is the same socket, switch the log to
 * syslog, so that log lines do not reach the peer. If `keep` is true, the log
 * stays on standard error regardless. */
bool bk_inetd_begin(bool keep);

/* Like bk_inetd_begin(), for a program that stores its standard input. With -v, the
 * sender also gets the log lines that follow the end of its input. Call this before
 * parsing the options, which can log warnings. */
void bk_inetd_begin_receiver(const char *program);

/* Return whether standard input and standard error are the same socket. */
bool bk_inetd_has_stderr(void);

#endif
