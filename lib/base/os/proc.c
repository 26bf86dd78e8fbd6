/* proc.c - reads and parses files in /proc. */
#include "base/os/proc.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static size_t
read_text(const char *path, char *text, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t n = fd != -1 ? read(fd, text, size - 1) : 0;
	size_t len = n > 0 ? (size_t)n : 0;

	if (fd != -1)
		(void)close(fd);
	text[len] = '\0';
	return (len);
}

size_t
bk_proc_read(pid_t pid, const char *name, char *text, size_t size)
{
	char path[64];

	if (pid == 0)
		(void)snprintf(path, sizeof(path), "/proc/self/%s", name);
	else
		(void)snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
	return (read_text(path, text, size));
}

bool
bk_proc_stat(pid_t pid, struct bk_process *p)
{
	char text[1024];
	const char *rest;

	(void)bk_proc_read(pid, "stat", text, sizeof(text));
	p->id = (pid_t)strtol(text, NULL, 10);
	/* Field 2 is the command name in parentheses, and may contain any byte.
	 * Fields 3 to 6, 8 and 22 are therefore counted from the last ')'. */
	rest = strrchr(text, ')');
	return (rest != NULL &&
	    sscanf(rest,
		") %c %d %d %d %*s %d %*s %*s %*s %*s %*s %*s %*s %*s %*s %*s "
		"%*s %*s %*s %llu",
		&p->state, &p->parent, &p->group, &p->session, &p->foreground,
		&p->start) == 6);
}

bool
bk_boot_id(char id[BK_BOOT_ID_LEN + 1])
{
	return (read_text("/proc/sys/kernel/random/boot_id", id,
		    BK_BOOT_ID_LEN + 1) == BK_BOOT_ID_LEN);
}
