/*
 * command_cost.c - "command_cost OUTPUT SERVERS COMMAND..." runs a command with its standard
 * output in the file OUTPUT. It prints five numbers:
 *
 * - the processor time in ms, including that of SERVERS, which is 0 or a list of process
 *   ids separated by spaces
 * - the elapsed time in ms
 * - the kB that the command has read from sockets and files
 * - its peak memory in MB
 * - the percentage of its own processor time that its first thread has used
 */
#include <err.h>
#include <fcntl.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <time.h>
#include <unistd.h>

static double
clock_ms(clockid_t id)
{
	struct timespec now;

	if (clock_gettime(id, &now) != 0)
		err(EX_OSERR, "cannot read a clock");
	return ((double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6);
}

static double
server_ms(char *servers)
{
	double sum = 0;
	clockid_t id;
	pid_t server;

	while ((server = (pid_t)strtol(servers, &servers, 10)) != 0) {
		if (clock_getcpuclockid(server, &id) != 0)
			errx(EX_UNAVAILABLE, "the server is not running");
		sum += clock_ms(id);
	}
	return (sum);
}

static double
to_ms(struct timeval t)
{
	return ((double)t.tv_sec * 1e3 + (double)t.tv_usec / 1e3);
}

/* The kernel adds a child's count to that of the parent that waits for it. */
static double
kilobytes_read(void)
{
	FILE *io = fopen("/proc/self/io", "re");
	char line[64];

	if (io == NULL || fgets(line, sizeof(line), io) == NULL)
		err(EX_OSFILE, "/proc/self/io");
	(void)fclose(io);
	return (strtod(line + strlen("rchar:"), NULL) / 1e3);
}

/* Waits until the child has ended. Its first thread's statistics remain until it is reaped. */
static double
first_thread_ms(pid_t child)
{
	char path[64], line[64];
	siginfo_t info;
	FILE *file;

	(void)snprintf(path, sizeof(path), "/proc/%d/schedstat", (int)child);
	if (waitid(P_PID, (id_t)child, &info, WEXITED | WNOWAIT) != 0 ||
	    (file = fopen(path, "re")) == nullptr ||
	    fgets(line, sizeof(line), file) == nullptr)
		err(EX_OSFILE, "%s", path);
	(void)fclose(file);
	return (strtod(line, nullptr) / 1e6);
}

int
main(int argc, char **argv)
{
	posix_spawn_file_actions_t actions;
	double cpu, elapsed, input, first, own;
	struct rusage usage;
	pid_t child;
	int output, status;

	if (argc < 4)
		errx(EX_USAGE, "usage: command_cost OUTPUT SERVERS COMMAND...");
	if ((output = open(argv[1], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC,
		 0666)) < 0)
		err(EX_CANTCREAT, "%s", argv[1]);
	input = -kilobytes_read();
	cpu = -server_ms(argv[2]);
	elapsed = -clock_ms(CLOCK_MONOTONIC);
	if (posix_spawn_file_actions_init(&actions) != 0 ||
	    posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO) !=
		0 ||
	    posix_spawnp(&child, argv[3], &actions, NULL, argv + 3, environ) !=
		0)
		errx(EXIT_FAILURE, "cannot start %s", argv[3]);
	first = first_thread_ms(child);
	if (wait4(child, &status, 0, &usage) != child || status != 0)
		errx(EXIT_FAILURE, "%s failed", argv[3]);
	elapsed += clock_ms(CLOCK_MONOTONIC);
	own = to_ms(usage.ru_utime) + to_ms(usage.ru_stime);
	cpu += server_ms(argv[2]) + own;
	input += kilobytes_read();
	(void)posix_spawn_file_actions_destroy(&actions);
	(void)printf("%.2f %.2f %.0f %.1f %.1f\n", cpu, elapsed, input,
	    (double)usage.ru_maxrss * 1024 / 1e6, 100 * first / own);
	return (EX_OK);
}
