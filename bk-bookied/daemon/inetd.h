/* inetd.h - support for being started by inetd in nowait mode. */
#ifndef BOOKIE_INETD_H
#define BOOKIE_INETD_H

/*
 * Pass the connection on standard input to the bookie that runs on dir. Return
 * the exit status.
 */
int inetd_forward(const char *dir);

#endif
