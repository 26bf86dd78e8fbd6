/* proc.h - reads facts about processes and the running kernel from /proc. */
#ifndef BK_PROC_H
#define BK_PROC_H

#include <sys/types.h>

#define BK_BOOT_ID_LEN 36

/* Fields of /proc/PID/stat; see proc(5). The ids are those of the pid namespace
 * that /proc belongs to. */
struct bk_process {
	pid_t id; /* must be the first member */
	pid_t parent, group, session;
	pid_t foreground;         /* the group that has its terminal, or -1 */
	char state;               /* for example, 'Z' for a zombie */
	unsigned long long start; /* in clock ticks since boot */
};

/* Read the start of /proc/PID/NAME as a string, and return its length, or 0 on
 * failure. A `pid` of 0 means this process. */
size_t bk_proc_read(pid_t pid, const char *name, char *text, size_t size);
/* Describe a process, or this one if `pid` is 0. Return false on failure. */
bool bk_proc_stat(pid_t pid, struct bk_process *p);
/* Get the random id of this boot of the kernel. Return false on failure. */
bool bk_boot_id(char id[BK_BOOT_ID_LEN + 1]);

#endif
