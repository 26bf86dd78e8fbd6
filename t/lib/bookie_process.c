/* bookie_process.c - starts, stops and connects to a bk-bookied process. */
#include "t/lib/bookie_process.h"
#include "t/lib/free_port.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

void
bookie_process_init(struct bookie_process *b, const char *dir, const char *id)
{
	memset(b, 0, sizeof(*b));
	(void)snprintf(b->id, sizeof(b->id), "%s", id);
	(void)snprintf(b->home, sizeof(b->home), "%s", dir);
}

/* Execute bk-bookied in the child process. */
static void
become_bookie(const struct bookie_process *b, int ready)
{
	const char *build = getenv("BUILD");
	char program[PATH_MAX], cluster[PATH_MAX], listen[32], data[PATH_MAX];
	char log[PATH_MAX], fd[16];
	int out;

	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	(void)snprintf(program, sizeof(program), "%s/bin/bk-bookied",
	    build != NULL ? build : "build");
	(void)snprintf(cluster, sizeof(cluster), "local:%s/store", b->home);
	(void)snprintf(listen, sizeof(listen), "127.0.0.1:%d", b->port);
	(void)snprintf(data, sizeof(data), "%s/%s", b->home, b->id);
	(void)snprintf(log, sizeof(log), "%s/%s.log", b->home, b->id);
	(void)snprintf(fd, sizeof(fd), "%d", ready);
	out = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
	if (out == -1 || dup2(out, STDOUT_FILENO) == -1 ||
	    dup2(out, STDERR_FILENO) == -1)
		err(1, "%s", log);
	(void)execl(program, program, "--cluster", cluster, "--id", b->id,
	    "--listen", listen, "--journal", data, "--data", data, "--ready-fd",
	    fd, (char *)NULL);
	err(1, "%s", program);
}

void
bookie_process_start(struct bookie_process *b)
{
	int ready[2];
	char c;

	if (b->port == 0)
		b->port = free_port();
	if (pipe(ready) == -1)
		err(1, "pipe");
	(void)fflush(NULL);
	if ((b->pid = fork()) == -1)
		err(1, "fork");
	if (b->pid == 0) {
		(void)close(ready[0]);
		become_bookie(b, ready[1]);
	}
	(void)close(ready[1]);
	if (read(ready[0], &c, 1) != 1)
		errx(1, "bookie %s failed to start; see %s/%s.log", b->id,
		    b->home, b->id);
	(void)close(ready[0]);
}

void
bookie_process_stop(struct bookie_process *b, int signo)
{
	int status;

	if (b->pid == 0)
		return;
	(void)kill(b->pid, signo);
	while (waitpid(b->pid, &status, 0) == -1 && errno == EINTR)
		continue;
	b->pid = 0;
}

int
bookie_process_dial(const struct bookie_process *b)
{
	struct sockaddr_in to = {.sin_family = AF_INET,
	    .sin_port = htons((uint16_t)b->port)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (fd == -1 || connect(fd, (struct sockaddr *)&to, sizeof(to)) == -1)
		err(1, "connect to bookie %s", b->id);
	return (fd);
}
