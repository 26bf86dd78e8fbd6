/*
 * extend.h - extends systemd's start timeout with EXTEND_TIMEOUT_USEC while
 * journal replay blocks the event loop.
 */
#ifndef BOOKIE_EXTEND_H
#define BOOKIE_EXTEND_H

struct extend;

/*
 * Extend the timeout now and every few seconds until start_timeout_stop().
 * Return NULL if there is no service manager or no thread can be started; the
 * caller may ignore that.
 */
struct extend *extend_start(void);
void extend_stop(struct extend *e);

#endif
