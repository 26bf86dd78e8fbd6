/*
 * pause.h - lets a long background job give way to more urgent work, such as a
 * flush, and lets its owner cancel it.
 */
#ifndef BOOKIE_PAUSE_H
#define BOOKIE_PAUSE_H

#include <errno.h>

#define PAUSE_EVERY 4096

struct pause {
	/* Callback that runs more urgent jobs, if any are waiting. It returns
	 * false if the calling job must stop. */
	bool (*yield)(void *arg);
	void *arg;
	/* Number of pause_after_item() calls so far. Every PAUSE_EVERY-th call
	 * invokes yield(). */
	unsigned items;
};

/* Let more urgent jobs run now. Return 0, or -1 with errno ECANCELED if the
 * calling job must stop. */
static inline int
pause_now(const struct pause *p)
{
	if (p->yield(p->arg))
		return (0);
	errno = ECANCELED;
	return (-1);
}

/* Count a small item of work, and call pause_now() every PAUSE_EVERY items. */
static inline int
pause_after_item(struct pause *p)
{
	return (++p->items % PAUSE_EVERY == 0 ? pause_now(p) : 0);
}

#endif
