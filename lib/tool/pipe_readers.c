/*
 * pipe_readers.c - searches /proc for the readers of a pipe.
 *
 * Closing the pipe would also show whether another reader exists. That method
 * is not used, because it could kill the writing process with SIGPIPE.
 */
#include "tool/pipe_readers.h"

#include <glob.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static bool
has_prefix(const char *text, const char *prefix)
{
	return (strncmp(text, prefix, strlen(prefix)) == 0);
}

bool
bk_is_sole_reader(void)
{
	char input[64] = "", self[32], parent[32];
	bool parent_seen = false, shared = false;
	glob_t links;

	(void)snprintf(self, sizeof(self), "/proc/%d/", (int)getpid());
	(void)snprintf(parent, sizeof(parent), "/proc/%d/", (int)getppid());
	if (readlink("/proc/self/fd/0", input, sizeof(input) - 1) == -1 ||
	    !has_prefix(input, "pipe:") ||
	    glob("/proc/[0-9]*/fd/*", GLOB_NOSORT, NULL, &links) != 0)
		return (false);
	for (size_t i = 0; i < links.gl_pathc && !shared; i++) {
		const char *path = links.gl_pathv[i];
		char target[sizeof(input)] = "";
		struct stat st;

		if (has_prefix(path, self) ||
		    readlink(path, target, sizeof(target) - 1) == -1)
			continue;
		parent_seen = parent_seen || has_prefix(path, parent);
		/* A link in /proc/PID/fd has read permission only if the
		 * descriptor is open for reading. */
		shared = strcmp(target, input) == 0 && lstat(path, &st) == 0 &&
		    (st.st_mode & S_IRUSR) != 0;
	}
	globfree(&links);
	return (parent_seen && !shared);
}
