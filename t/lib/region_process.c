/* region_process.c - starts two regions with one bookie and one hub each. */
#include "t/lib/region_process.h"

#include <err.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOOK_EVERY 50000 /* polling interval in microseconds */
#define LOOKS 1200

static const char *const names[] = {"west", "east"};

static void
write_file(const char *path, const char *text)
{
	FILE *f = fopen(path, "w");

	if (f == NULL || fputs(text, f) == EOF || fclose(f) == EOF)
		err(1, "%s", path);
}

static void
start_region(const char *dir, int i, struct bookie_process *bookie,
    struct bookie_process *hub)
{
	char home[PATH_MAX - 64], plain[PATH_MAX], listen[PATH_MAX],
	    peer[PATH_MAX];
	const char *const options[] = {"--region", names[i], "--shards", "1",
	    "--peers-file", plain, "--listen", listen, "--peer", peer, NULL};

	(void)snprintf(home, sizeof(home), "%.3900s/%s", dir, names[i]);
	(void)snprintf(plain, sizeof(plain), "%s/plain", dir);
	(void)snprintf(listen, sizeof(listen), "unix:%s/%s.hub", dir, names[i]);
	(void)snprintf(peer, sizeof(peer), "%s=unix:%s/%s.hub", names[1 - i],
	    dir, names[1 - i]);
	if (mkdir(home, 0700) == -1)
		err(1, "%s", home);
	bookie_process_init(bookie, home, "b");
	bookie_process_start(bookie);
	bookie_process_init(hub, home, "hub");
	hub_process_start(hub, options);
}

/* Return true if a hub's only shard is replicating from the other region. */
static bool
is_linked(const struct bookie_process *hub)
{
	const char *build = getenv("BUILD");
	char command[2 * PATH_MAX];

	(void)snprintf(command, sizeof(command),
	    "%s/bin/hub-relay --cluster local:%s/store --list regions | "
	    "grep -q '\tup\t1/1\t'",
	    build != NULL ? build : "build", hub->home);
	return (system(command) == 0);
}

bool
region_processes_start(const char *dir, struct bookie_process bookies[2],
    struct bookie_process hubs[2])
{
	char path[PATH_MAX];
	int looks = 0;

	(void)snprintf(path, sizeof(path), "%s/plain", dir);
	write_file(path, "* plain\n");
	(void)snprintf(path, sizeof(path), "%s/config", dir);
	write_file(path, "ensemble 1\nwrite-quorum 1\nack-quorum 1\n");
	(void)setenv("BK_CONFIG", path, 1);
	for (int i = 0; i < 2; i++)
		start_region(dir, i, &bookies[i], &hubs[i]);
	while (looks < LOOKS && !(is_linked(&hubs[0]) && is_linked(&hubs[1]))) {
		(void)usleep(LOOK_EVERY);
		looks++;
	}
	(void)unsetenv("BK_CONFIG");
	return (looks < LOOKS);
}
