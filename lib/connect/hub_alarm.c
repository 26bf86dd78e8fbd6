/* hub_alarm.c - the file that says when the local hub is next needed. */
#include "connect/hub_alarm.h"

#include "base/os/clock.h"
#include "connect/local.h"
#include "env/fiber.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ALARM "hub.due"

static bool
local_path(const char *dir, const char *name, char path[PATH_MAX])
{
	return (dir != NULL &&
	    snprintf(path, PATH_MAX, "%s/%s", dir, name) < PATH_MAX);
}

/* A failure only delays due messages and the freeing of space until the hub is next
 * used. */
void
bk_hub_alarm_set(int64_t delay_ms)
{
	struct timespec times[2] = {{.tv_sec = (time_t)(bk_wall_ms() / 1000)},
	    {.tv_sec = (time_t)(bk_wall_ms() / 1000 + delay_ms / 1000 + 2)}};
	char *dir = bk_local_dir(), path[PATH_MAX];
	bool has_path = local_path(dir, ALARM, path);
	int fd;

	free(dir);
	if (has_path && delay_ms == INT64_MAX) {
		(void)unlink(path);
	} else if (has_path &&
	    (fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600)) != -1) {
		(void)futimens(fd, times);
		(void)close(fd);
	}
}

static bool
is_due(const char *dir, const char *store_dir)
{
	char path[PATH_MAX];
	struct stat st;

	return (local_path(dir, "store", path) &&
	    strcmp(path, store_dir) == 0 && local_path(dir, ALARM, path) &&
	    stat(path, &st) == 0 &&
	    (st.st_mtime <= bk_wall_ms() / 1000 ||
		st.st_atime > bk_wall_ms() / 1000));
}

void
bk_hub_alarm_check(struct bk_loop *loop, const char *store_dir)
{
	struct bk_local local = {.dir = bk_local_dir(),
	    .hub = true,
	    .lock = -1};
	struct bk_starter *starter = NULL;
	struct bk_event started = {0};
	char path[PATH_MAX];

	/* bk_local_open() would stop the event loop while another process starts
	 * the hub, and that hub needs the bookies. */
	if (is_due(local.dir, store_dir) &&
	    local_path(local.dir, "hub.lock", path) &&
	    (local.lock = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)) !=
		-1) {
		bk_hub_alarm_set(BK_HUB_ALARM_UNKNOWN_MS);
		starter =
		    bk_starter_new(loop, &local, bk_event_complete, &started);
	}
	if (starter != NULL &&
	    bk_event_wait(bk_loop_env(loop), &started, BK_FOREVER) ==
		BK_ECANCELED)
		bk_starter_free(starter);
	bk_local_close(&local);
}
