/*
 * start_timeout.h - extends systemd's start timeout with EXTEND_TIMEOUT_USEC
 * while journal replay blocks the event loop.
 */
#ifndef BOOKIE_START_TIMEOUT_H
#define BOOKIE_START_TIMEOUT_H

struct start_timeout;

/* Extend the timeout now and every few seconds until start_timeout_stop().
 * Return NULL if there is no service manager or no thread can be started; the
 * caller may ignore that. */
struct start_timeout *start_timeout_extend(void);
void start_timeout_stop(struct start_timeout *e);

#endif
