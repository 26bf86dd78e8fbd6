/*
 * pause.h - lets a long background job give way to more urgent work, such as a
 * flush, and lets its owner cancel it.
 */
#ifndef BOOKIE_PAUSE_H
#define BOOKIE_PAUSE_H

#include <errno.h>
#include <stdbool.h>

#define PAUSE_EVERY 4096

struct pause {
	bool (*yield)(void *arg); /* Returns false to cancel the job. */
	void *arg;
	unsigned items; /* Items counted by pause_after_item(). */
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
