/* reclaim.c - removes unused entry logs, syncing each removal. */
#include "bk-bookied/jobs/reclaim.h"

#include <errno.h>

int
reclaim_logs(const struct usage *u, struct logs *logs, size_t *removed,
    bool (*pause)(void *arg), void *arg)
{
	*removed = 0;
	for (size_t i = 0; i < u->n; i++) {
		if (!log_usage_is_unused(&u->logs[i]))
			continue;
		if (!pause(arg)) {
			errno = ECANCELED;
			return (-1);
		}
		if (logs_remove(logs, u->logs[i].number) == -1)
			return (-1);
		(*removed)++;
	}
	return (0);
}
