/*
 * reaper.h - a helper process that terminates the commands of hub-sub.
 *
 * Each command leads a process group. The reaper terminates a group on request,
 * and all groups when its socket to hub-sub closes, which happens even if
 * hub-sub is killed by SIGKILL. It also terminates the groups and sessions that
 * the children of a group's members have started.
 */
#ifndef SUB_REAPER_H
#define SUB_REAPER_H

#include <sys/types.h>

struct reaper {
	pid_t pid; /* 0 if the reaper was not started */
	int fd;
};

enum reaper_request {
	REAPER_STARTED, /* the group's leader is about to execute the command */
	REAPER_EXITED, /* the leader has exited, but other members may remain */
	/* Terminate the group. reaper_receive() reports the completion. */
	REAPER_TERMINATE,
};

/* Start the reaper. The calling process must have only one thread. Return 0, or
 * -1 with errno. */
int reaper_start(struct reaper *r);
/* Terminate all groups, and wait until the reaper has exited. */
void reaper_stop(struct reaper *r);
/* Send a request. The function is async-signal-safe. */
void reaper_send(const struct reaper *r, enum reaper_request request,
    pid_t group);
/* Read a report without blocking. Return the id of a group that was terminated
 * on request, 0 if no report is waiting, or -1 if the reaper has died. */
pid_t reaper_receive(const struct reaper *r);

#endif
