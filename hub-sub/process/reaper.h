/*
 * reaper.h - a helper process that terminates the commands of hub-sub.
 *
 * Each command has a process group. The reaper terminates a group on request.
 * It terminates all groups when its socket to hub-sub closes, which happens
 * even if hub-sub is killed by SIGKILL. Along with a group, it terminates any
 * process groups and sessions that the members' children have started. It also
 * terminates the command's orphans that are still in the session of hub-sub.
 *
 * A second helper, the relay, stays in the process group of hub-sub. The reaper
 * passes each signal that the relay receives on to the commands' groups.
 */
#ifndef SUB_REAPER_H
#define SUB_REAPER_H

#include <stdint.h>
#include <sys/types.h>

struct reaper {
	pid_t pid; /* 0 if the reaper was not started */
	pid_t relay;
	int fd;
	/* A random number. It forms the high bits of the RLIMIT_LOCKS value by
	 * which the reaper recognizes the descendants of a command. */
	uint64_t mark;
};

enum reaper_request {
	/* A command has started in the group; sent by reaper_register(). */
	REAPER_STARTED,
	/* The command has exited, but its process group may still contain other
	 * processes. */
	REAPER_EXITED,
	/* Terminate the group. reaper_receive() reports the completion. */
	REAPER_TERMINATE,
	/* Forward a signal to all commands. The relay process sends this
	 * request, with the signal number in place of the group id. */
	REAPER_SIGNAL,
};

/* Start the two helper processes, the reaper and the signal relay. The calling
 * process must have only one thread. Return 0, or -1 with errno. */
int reaper_start(struct reaper *r);
/* Terminate the process groups of all commands, and wait until the reaper
 * process has exited. */
void reaper_stop(struct reaper *r);
/* Record that the caller has reaped the child `pid`, which may be a helper. */
void reaper_forget(struct reaper *r, pid_t pid);
/* Register the calling process, which is about to execute a command in `group`.
 * The function may be called after vfork(). */
void reaper_register(const struct reaper *r, pid_t group);
/* Send a request to the reaper. Errors are ignored. */
void reaper_send(const struct reaper *r, enum reaper_request request,
    pid_t group);
/* Read a report without blocking. Return the id of a group that was terminated
 * on request, 0 if no report is waiting, or -1 if the reaper has died. */
pid_t reaper_receive(const struct reaper *r);

#endif
