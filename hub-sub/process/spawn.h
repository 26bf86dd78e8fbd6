/*
 * spawn.h - starts the command for one message. The command gets the formatted
 * message on standard input and its attributes in HUB_ environment variables.
 */
#ifndef SUB_SPAWN_H
#define SUB_SPAWN_H

#include "base/buf.h"
#include "hub-sub/process/reaper.h"
#include "wire/hedwig/hedwig.h"

#include <sys/types.h>

struct command_input {
	struct bk_bytes text;
	struct bk_bytes topic;
	const struct bk_hub_message *message;
	int64_t delivery;
};

/*
 * Start the command in a new process group, which is registered with the reaper
 * before the command runs. Return its process id and set *group, or return -1
 * with errno. The command inherits the descriptor `reply` as HUB_RETRY_FD.
 *
 * The command is not the group's leader, because setsid(1) forks and exits at
 * once when it is run as a leader. The leader is instead a child that has
 * exited and stays a zombie, which also keeps the group's id from being reused.
 */
pid_t spawn(char *const *command, const struct command_input *e, int reply,
    const struct reaper *reaper, pid_t *group);
/* After a command has ended, reap the zombie child that leads its process group
 * (see spawn()). Then tell the reaper process that the command has exited. */
void spawn_release(pid_t group, const struct reaper *reaper);

/* Search for a program as spawn() does. Return 0, or -1 with errno. */
int spawn_find(const char *program);
/* Return the exit status for a permanent error of spawn() or spawn_find(), or 0
 * if a retry may succeed. */
int spawn_exit_status(int error);

#endif
