/*
 * with-dns SERVERS COMMAND... - execute a command with private name servers.
 *
 * SERVERS has one letter for each name server in the command's
 * /etc/resolv.conf: "w" for a working server (see t/lib/name_server.h), and "s"
 * for a server that never responds. The command replaces this process and runs
 * in new user and mount namespaces. The servers exit when the command exits.
 */
#include "t/lib/name_server.h"

#include <err.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sysexits.h>
#include <unistd.h>

#define SERVERS_MAX 3

/* Run the servers, and write their resolv.conf to fd. */
static int
serve(const char *letters, int fd, pid_t parent)
{
	struct name_server servers[SERVERS_MAX];
	struct bk_loop *loop = bk_loop_new();

	if (loop == NULL || prctl(PR_SET_PDEATHSIG, SIGKILL) == -1 ||
	    getppid() != parent)
		return (EX_OSERR);
	for (size_t i = 0; letters[i] != '\0'; i++) {
		name_server_start(&servers[i], loop);
		if (letters[i] == 's')
			servers[i].mode = NAME_SERVER_SILENT;
		(void)dprintf(fd, "nameserver 127.0.0.1:%u\n", servers[i].port);
	}
	(void)close(fd);
	return (bk_loop_run(loop));
}

/*
 * Map a user or group id to itself in the new user namespace. `path` is the
 * uid_map or gid_map file.
 */
static void
map_id(const char *path, unsigned id)
{
	int fd = open(path, O_WRONLY);

	if (fd == -1 || dprintf(fd, "%u %u 1", id, id) < 0 || close(fd) == -1)
		err(EX_OSERR, "%s", path);
}

int
main(int argc, char **argv)
{
	char path[] = "resolv-XXXXXX", text[200];
	unsigned uid = getuid(), gid = getgid();
	pid_t self = getpid(), child = -1;
	int ends[2], fd;
	ssize_t n;

	if (argc < 3 || strlen(argv[1]) > SERVERS_MAX)
		errx(EX_USAGE, "usage: with-dns SERVERS COMMAND...");
	if (pipe2(ends, O_CLOEXEC) == -1 || (child = fork()) == -1)
		err(EX_OSERR, "cannot start the name servers");
	if (child == 0)
		_exit(serve(argv[1], ends[1], self));
	(void)close(ends[1]);
	if ((fd = mkostemp(path, O_CLOEXEC)) == -1)
		err(EX_OSERR, "%s", path);
	while ((n = read(ends[0], text, sizeof(text))) > 0)
		if (write(fd, text, (size_t)n) != n)
			err(EX_OSERR, "%s", path);
	if (unshare(CLONE_NEWUSER | CLONE_NEWNS) == -1 ||
	    (fd = open("/proc/self/setgroups", O_WRONLY | O_CLOEXEC)) == -1 ||
	    write(fd, "deny", 4) != 4)
		err(EX_OSERR, "cannot create the namespaces");
	map_id("/proc/self/uid_map", uid);
	map_id("/proc/self/gid_map", gid);
	if (mount(path, "/etc/resolv.conf", NULL, MS_BIND, NULL) == -1)
		err(EX_OSERR, "cannot replace /etc/resolv.conf");
	(void)unlink(path);
	(void)execvp(argv[2], argv + 2);
	err(EX_OSERR, "%s", argv[2]);
}
