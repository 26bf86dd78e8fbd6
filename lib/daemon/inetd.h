/*
 * inetd.h - support for filters that inetd (nowait), tcpserver or systemd
 * starts once per connection. The connection is standard input, and often
 * standard output and standard error too.
 */
#ifndef BK_INETD_H
#define BK_INETD_H

#include <stdbool.h>

/* Return whether standard input is a socket. If it is, enable keepalive to
 * detect a dead peer. If standard error is the same socket and `keep` is false,
 * also redirect the log to syslog, so that no log line is sent to the peer. */
bool bk_inetd_begin(bool keep);

#endif
