/* memory_limit.h - fits the default of the setting "memory" to the cgroup. */
#ifndef BK_MEMORY_LIMIT_H
#define BK_MEMORY_LIMIT_H

#include "config/opt/opt.h"

#define BK_MEMORY_DEFAULT (INT64_C(64) << 20)

/* Return the default for each of `ndaemons` daemons in this process's cgroup. */
int64_t bk_memory_default(int64_t ndaemons);

/* Unless the option "memory" of `p` is set, lower it so that `ndaemons` daemons fit
 * into the memory limit of this process's cgroup. For a daemon that was started on
 * demand, `ndaemons` is replaced by the size of the local cluster. */
void bk_memory_fit_default(const struct bk_program *p, int64_t ndaemons);

#endif
