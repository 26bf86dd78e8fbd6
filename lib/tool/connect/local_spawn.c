/*
 * local_spawn.c - forks and executes a local bookie or hub.
 *
 * An intermediate process forks the daemon, waits until the daemon is ready or
 * has exited, reports the outcome, and exits. The daemon is therefore not a
 * child of the calling program and cannot become its zombie.
 */
#include "base/dir.h"
#include "tool/connect/local.h"
#include "tool/opt/common.h"

#include <bsd/unistd.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#define IDLE_EXIT "30s"
#define READY_FD 3
/* A daemon's log file is truncated at startup if it exceeds this size. */
#define LOG_MAX (1 << 20)

/* Execute argv[0] from this program's directory, from ../sbin relative to it,
 * or from PATH. */
static void
exec_found(char *const *argv)
{
	char self[PATH_MAX], path[2 * PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	char *slash = NULL;

	if (n > 0) {
		self[n] = '\0';
		slash = strrchr(self, '/');
	}
	if (slash != NULL) {
		*slash = '\0';
		(void)snprintf(path, sizeof(path), "%s/%s", self, argv[0]);
		(void)execv(path, argv);
		(void)snprintf(path, sizeof(path), "%s/../sbin/%s", self,
		    argv[0]);
		(void)execv(path, argv);
	}
	(void)execvp(argv[0], argv);
}

/* Return the last command-line argument for a local daemon. That is
 * "--compression=none" if this program has compression turned off. Otherwise
 * return NULL, which ends the argument list and leaves the daemon at its
 * default. */
static const char *
compression_option(void)
{
	return (bk_common_uncompressed() ? "--compression=none" : NULL);
}

/* Execute a local bookie with an empty config file. The user's config file
 * cannot be used, because it describes a single bookie. For example, the three
 * local bookies cannot share one metrics address. Its relative paths would also
 * be wrong, because the bookie runs in "/". */
static void
exec_bookie(const char *dir, int number)
{
	char cluster[PATH_MAX + 16], home[PATH_MAX], listen[PATH_MAX + 16];
	char id[16];
	const char *const argv[] = {"bk-bookied", "-C", "/dev/null",
	    "--cluster", cluster, "--journal", home, "--data", home, "--id", id,
	    "--listen", listen, "--idle-exit", IDLE_EXIT, "--ready-fd", "3",
	    compression_option(), NULL};

	(void)snprintf(cluster, sizeof(cluster), "local:%s/store", dir);
	(void)snprintf(home, sizeof(home), "%s/%s", dir,
	    bk_local_name(number, id));
	(void)snprintf(listen, sizeof(listen), "unix:%s/socket", home);
	exec_found((char *const *)(uintptr_t)argv);
}

/* Execute the local hub with an empty config file. With the default settings,
 * it listens on the local hub socket and starts the local bookies itself. */
static void
exec_hub(void)
{
	const char *const argv[] = {"hub-relay", "-C", "/dev/null",
	    "--idle-exit", IDLE_EXIT, "--ready-fd", "3", compression_option(),
	    NULL};

	exec_found((char *const *)(uintptr_t)argv);
}

static int
open_log(const char *dir, int number)
{
	char path[PATH_MAX];
	struct stat st;
	int fd;

	(void)snprintf(path, sizeof(path), "%s/%s.log", dir,
	    number == BK_LOCAL_HUB ? "hub" : "bookie");
	fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);
	if (fd != -1 && fstat(fd, &st) == 0 && st.st_size > LOG_MAX &&
	    ftruncate(fd, 0) == -1) {
		(void)close(fd);
		return (-1);
	}
	return (fd);
}

/* Duplicate fd to a number above READY_FD, so that setting up the daemon's
 * descriptors 0 to READY_FD cannot overwrite it. Returns -1 if fd is -1. */
static int
dup_above(int fd)
{
	return (fd == -1 ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, READY_FD + 1));
}

/* Create the daemon's directory. The daemon cannot do this itself, because it
 * binds its socket in that directory before it creates any files or
 * directories. */
static int
make_home(const char *dir, int number)
{
	char path[PATH_MAX], name[16];

	(void)snprintf(path, sizeof(path), "%s/%s", dir,
	    bk_local_name(number, name));
	return (bk_dir_make(path, NULL));
}

/* Return whether an environment variable must be hidden from the daemon,
 * because it applies only to the caller. That is true of the variables that
 * systemd sets for a service (see systemd.exec(5)), and those that hub-sub sets
 * for a message. */
static bool
belongs_to_caller(const char *entry)
{
	static const char *const prefixes[] = {"NOTIFY_SOCKET=", "WATCHDOG_",
	    "LISTEN_", "FDSTORE=", "JOURNAL_STREAM=", "LOG_NAMESPACE=",
	    "INVOCATION_ID=", "MAINPID", "MANAGERPID",
	    "SYSTEMD_EXEC_PID=", "PIDFILE=", "CREDENTIALS_DIRECTORY=",
	    "RUNTIME_DIRECTORY=", "STATE_DIRECTORY=", "CACHE_DIRECTORY=",
	    "LOGS_DIRECTORY=", "CONFIGURATION_DIRECTORY=", "MEMORY_PRESSURE_",
	    "SERVICE_RESULT=", "EXIT_CODE=", "EXIT_STATUS=", "MONITOR_",
	    "TRIGGER_", "REMOTE_ADDR=", "REMOTE_PORT=", "HUB_"};

	for (size_t i = 0; i < sizeof(prefixes) / sizeof(*prefixes); i++)
		if (strncmp(entry, prefixes[i], strlen(prefixes[i])) == 0)
			return (true);
	return (false);
}

static void
clean_environment(void)
{
	char **kept = environ;

	for (char **entry = environ; *entry != NULL; entry++)
		if (!belongs_to_caller(*entry))
			*kept++ = *entry;
	*kept = NULL;
}

/* Detach this process, which will run the daemon, from the calling program and
 * from any systemd service that the caller belongs to. This resets the signals,
 * session, umask, working directory and descriptors, and removes the
 * environment variables that apply only to the caller. The other variables are
 * kept, because they locate the state directory and the libraries. */
static int
detach(const char *dir, int number, int report)
{
	int log, null;
	sigset_t none;

	for (int signo = 1; signo <= SIGRTMAX; signo++)
		/* This fails harmlessly for signals that cannot be caught. */
		(void)signal(signo, SIG_DFL);
	(void)sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
	clean_environment();
	(void)setsid();
	(void)umask(077);
	/* Move `report`, `log` and `null` to descriptor numbers above 3 first.
	 * Otherwise the dup2() calls below, which fill 0 to 3, could overwrite
	 * one of them. */
	report = dup_above(report);
	log = dup_above(open_log(dir, number));
	null = dup_above(open("/dev/null", O_RDONLY | O_CLOEXEC));
	if (report == -1 || log == -1 || null == -1 || dup2(null, 0) == -1 ||
	    dup2(log, 1) == -1 || dup2(log, 2) == -1 ||
	    dup2(report, READY_FD) == -1 || chdir("/") == -1)
		return (-1);
	closefrom(READY_FD + 1);
	return (0);
}

/* Start the daemon and wait. Returns 0 when it is ready, or a nonzero exit
 * status if it exits first. */
static int
run_daemon(const char *dir, int number)
{
	int ends[2], status;
	pid_t pid;
	char byte, name[16];

	if (pipe2(ends, O_CLOEXEC) == -1 || (pid = fork()) == -1)
		return (EX_OSERR);
	if (pid == 0) {
		if (dup2(ends[1], READY_FD) != -1) {
			if (number == BK_LOCAL_HUB)
				exec_hub();
			else
				exec_bookie(dir, number);
		}
		dprintf(STDERR_FILENO, "%s: error: cannot start: %s\n",
		    bk_local_name(number, name), strerror(errno));
		_exit(EX_OSERR);
	}
	(void)close(ends[1]);
	if (read(ends[0], &byte, 1) == 1)
		return (0);
	if (waitpid(pid, &status, 0) == -1 || !WIFEXITED(status) ||
	    WEXITSTATUS(status) == 0)
		return (EX_OSERR);
	return (WEXITSTATUS(status));
}

pid_t
bk_local_spawn(const char *dir, int number, int *report)
{
	int ends[2], saved;
	uint8_t status = EX_OSERR;
	pid_t pid;

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) == -1)
		return (-1);
	if ((pid = fork()) == 0) {
		if (detach(dir, number, ends[1]) == 0 &&
		    make_home(dir, number) == 0)
			status = (uint8_t)run_daemon(dir, number);
		/* Report the result. The write fails if the calling program has
		 * already exited. */
		if (write(READY_FD, &status, 1) == -1)
			_exit(EX_IOERR);
		_exit(EX_OK);
	}
	saved = errno;
	(void)close(ends[1]);
	if (pid == -1)
		(void)close(ends[0]);
	else
		*report = ends[0];
	errno = saved;
	return (pid);
}
