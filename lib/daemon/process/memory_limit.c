/* memory_limit.c - reads the memory limit of the cgroup, in version 1 or 2. */
#include "daemon/process/memory_limit.h"

#include "base/log/log.h"
#include "config/opt/config.h"
#include "connect/local.h"
#include "daemon/process/detach.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>

#define CGROUP_ROOT "/sys/fs/cgroup"
#define MIB (INT64_C(1) << 20)
/* The setting gets this fraction of the limit. A daemon uses up to three times the
 * setting, and the rest is for its connections, its tables and the page cache. */
#define LIMIT_PER_SETTING 8

/* Return the number in the file, or INT64_MAX if it is missing or says "max". */
static int64_t
read_limit(const char *root, const char *group, const char *name)
{
	char path[2 * PATH_MAX], text[32];
	int64_t limit;
	bool has_text;
	FILE *file;

	(void)snprintf(path, sizeof(path), "%s%s/%s", root, group, name);
	if ((file = fopen(path, "re")) == NULL)
		return (INT64_MAX);
	has_text = fscanf(file, "%31s", text) == 1;
	(void)fclose(file);
	return (has_text && bk_parse_int(text, 0, INT64_MAX, &limit) == 0 ?
		limit :
		INT64_MAX);
}

/* Return the lowest limit of the group and its ancestors. In a container, `root`
 * may be the container's own group, and the directories below it may be missing. */
static int64_t
lowest_limit(const char *root, const char *group, const char *name)
{
	int64_t lowest = read_limit(root, group, name);
	char parent[PATH_MAX], *slash;

	(void)snprintf(parent, sizeof(parent), "%s", group);
	while ((slash = strrchr(parent, '/')) != NULL) {
		int64_t limit;

		*slash = '\0';
		limit = read_limit(root, parent, name);
		lowest = MIN(lowest, limit);
	}
	return (lowest);
}

/* Return the limit for a line "ID:CONTROLLERS:GROUP" of /proc/self/cgroup. */
static int64_t
limit_of_line(char *line)
{
	const char *controllers;
	int64_t high, max;

	line[strcspn(line, "\n")] = '\0';
	(void)strsep(&line, ":");
	controllers = strsep(&line, ":");
	if (line == NULL)
		return (INT64_MAX);
	if (strstr(controllers, "memory") != NULL)
		return (lowest_limit(CGROUP_ROOT "/memory", line,
		    "memory.limit_in_bytes"));
	if (*controllers != '\0')
		return (INT64_MAX);
	high = lowest_limit(CGROUP_ROOT, line, "memory.high");
	max = lowest_limit(CGROUP_ROOT, line, "memory.max");
	return (MIN(high, max));
}

static int64_t
cgroup_limit(void)
{
	FILE *groups = fopen("/proc/self/cgroup", "re");
	int64_t lowest = INT64_MAX;
	char line[PATH_MAX];

	if (groups == NULL)
		return (lowest);
	while (fgets(line, sizeof(line), groups) != NULL) {
		int64_t limit = limit_of_line(line);

		lowest = MIN(lowest, limit);
	}
	(void)fclose(groups);
	return (lowest);
}

int64_t
bk_memory_default(int64_t ndaemons)
{
	int64_t share =
	    cgroup_limit() / LIMIT_PER_SETTING / ndaemons / MIB * MIB;

	return (MAX(MIN(share, BK_MEMORY_DEFAULT), BK_BOOKIE_MEMORY_MIN));
}

void
bk_memory_fit_default(const struct bk_program *p, int64_t ndaemons)
{
	const struct bk_opt *o = bk_opt_find(p, "memory");
	int64_t *memory = o->value;

	if (o->origin != BK_FROM_DEFAULT)
		return;
	*memory = bk_memory_default(
	    bk_daemon_is_on_demand() ? BK_LOCAL_DAEMONS : ndaemons);
	if (*memory == BK_MEMORY_DEFAULT)
		return;
	bk_log(BK_LOG_INFO,
	    "the setting memory defaults to %lldM, to fit the limit of the cgroup",
	    (long long)(*memory / MIB));
}
