/*
 * spawn.c - builds a command's environment and standard input, and starts it.
 */
#include "hub-sub/process/spawn.h"

#include "base/xalloc.h"
#include "client/worker/job_key.h"
#include "hub-sub/process/reply_file.h"
#include "wire/hedwig/hedwig_consumer.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

extern char **environ;

/* Append an environment variable to `out`, as a NUL-terminated string made of
 * `prefix`, `name`, "=" and `value`. Skip the variable if its value contains a
 * NUL byte. */
static void
put_variable(struct bk_buf *out, const char *prefix, struct bk_bytes name,
    struct bk_bytes value)
{
	if (value.len > 0 && memchr(value.data, '\0', value.len) != NULL)
		return;
	xbuf_put(out, prefix, strlen(prefix));
	for (size_t i = 0; i < name.len; i++)
		xbuf_put_u8(out, isalnum(name.data[i]) ? name.data[i] : '_');
	xbuf_put_u8(out, '=');
	xbuf_put(out, value.data, value.len);
	xbuf_put_u8(out, '\0');
}

static void
put_message(struct bk_buf *out, const struct command_input *e)
{
	const struct bk_bytes none = {NULL, 0};
	const struct bk_hub_message *m = e->message;
	struct bk_bytes properties = bk_hub_properties(m->header), name, value;
	struct bk_cursor map;

	put_variable(out, "HUB_TOPIC", none, e->topic);
	put_variable(out, "HUB_REGION", none, m->region);
	xbuf_printf(out, "HUB_ID=%" PRIu64 "%c", m->id, '\0');
	xbuf_printf(out, "HUB_FIRST_ID=%" PRIu64 "%c",
	    bk_hub_header_first_id(m->header, m->id), '\0');
	xbuf_printf(out, "HUB_JOB_KEY=");
	xcheck(bk_job_key(e->topic, m, out));
	xbuf_put_u8(out, '\0');
	xbuf_printf(out, "HUB_DELIVERY=%" PRId64 "%c", e->delivery, '\0');
	bk_cursor_init(&map, properties.data, properties.len);
	while (bk_hub_map_next(&map, &name, &value))
		put_variable(out, "HUB_HEADER_", name, value);
}

/* Order environment variables by name. Variables with the same name keep their
 * original order. */
static int
compare(const void *a, const void *b)
{
	const char *x = *(char *const *)a, *y = *(char *const *)b;
	int order = strncmp(x, y, strcspn(x, "=") + 1);

	return (order != 0 ? order : x < y ? -1 : x > y);
}

/* Remove duplicate environment variables and return the number left. If a
 * message has several headers with the same name, the first one is kept. */
static size_t
drop_repeated(char **env, size_t n)
{
	size_t kept = 0;

	qsort(env, n, sizeof(*env), compare);
	for (size_t i = 0; i < n; i++)
		if (kept == 0 ||
		    strncmp(env[kept - 1], env[i], strcspn(env[i], "=") + 1) !=
			0)
			env[kept++] = env[i];
	return (kept);
}

/* Return this process's environment plus the variables in `texts`. Inherited
 * HUB_ variables are dropped, because they may describe another message. So is
 * NOTIFY_SOCKET if hub-sub itself reports the state of the service. */
static char **
make_environment(const struct bk_buf *texts)
{
	char *text = (char *)texts->data, *end = text + texts->end;
	size_t n = 0, have = 0, first;
	char **env;

	while (environ[have] != NULL)
		have++;
	for (const char *p = text; p < end; p += strlen(p) + 1)
		n++;
	env = xreallocarray(NULL, have + n + 1, sizeof(*env));
	n = 0;
	for (size_t i = 0; i < have; i++)
		if (strncmp(environ[i], "HUB_", 4) != 0 &&
		    !(strncmp(environ[i], "NOTIFY_SOCKET=", 14) == 0 &&
			getenv("HUB_SUB_NOTIFY") != NULL))
			env[n++] = environ[i];
	for (first = n; text < end; text += strlen(text) + 1)
		env[n++] = text;
	env[first + drop_repeated(env + first, n - first)] = NULL;
	return (env);
}

/* Return the descriptor of an in-memory file that contains `text`, for use as
 * the command's standard input. A pipe is not used, because writing to it would
 * block if the command did not read its input. */
static int
make_input(struct bk_bytes text)
{
	int fd = anonymous_file("message");
	size_t at = 0;
	ssize_t n;

	if (fd == -1)
		return (-1);
	for (; at < text.len; at += (size_t)n) {
		n = write(fd, text.data + at, text.len - at);
		if (n == -1 && errno == EINTR)
			n = 0;
		else if (n == -1)
			break;
	}
	if (at == text.len && lseek(fd, 0, SEEK_SET) == 0)
		return (fd);
	(void)close(fd);
	return (-1);
}

/* Return the number under which the command gets the descriptor `reply`. Some shells
 * accept only one digit, and scripts tend to use 3, 4 and 9 themselves. A descriptor
 * that the command inherits from the user is not replaced. */
static int
reply_number(int reply)
{
	static const int preferred[] = {7, 6, 8, 5, 4, 9, 3};

	for (size_t i = 0; i < sizeof(preferred) / sizeof(*preferred); i++) {
		int flags = fcntl(preferred[i], F_GETFD);

		if (flags == -1 || (flags & FD_CLOEXEC) != 0)
			return (preferred[i]);
	}
	return (reply);
}

/* Keep a descriptor open across execve(), under the given number. */
static bool
pass_on(int fd, int number)
{
	return (dup2(fd, number) != -1 && fcntl(number, F_SETFD, 0) != -1);
}

/* The arguments and the result of execute(), which runs after vfork(). */
struct launch {
	char path[PATH_MAX];
	char *const *argv;
	char **env;
	int input, reply, reply_number;
	pid_t group;
	const struct reaper *reaper;
	volatile int error; /* set if the command could not be executed */
};

/* Execute the command with no signals blocked, and with the default actions for
 * SIGPIPE and SIGUSR1. The child shares the memory of hub-sub until execve(),
 * so it must remove the inherited signal handlers before it unblocks
 * signals. */
[[noreturn]] static __attribute__((noinline)) void
execute(struct launch *l)
{
	struct sigaction action;
	sigset_t none;

	for (int signo = 1; signo < NSIG; signo++)
		if (sigaction(signo, NULL, &action) == 0 &&
		    action.sa_handler != SIG_DFL &&
		    (action.sa_handler != SIG_IGN || signo == SIGPIPE ||
			signo == SIGUSR1))
			(void)sigaction(signo,
			    &(struct sigaction){.sa_handler = SIG_DFL}, NULL);
	if (setpgid(0, l->group) == 0 && pass_on(l->input, STDIN_FILENO)) {
		reaper_register(l->reaper, l->group);
		(void)sigemptyset(&none);
		(void)sigprocmask(SIG_SETMASK, &none, NULL);
		/* This comes last, because it may replace the reaper's socket. */
		if (pass_on(l->reply, l->reply_number))
			(void)execve(l->path, l->argv, l->env);
	}
	l->error = errno;
	_exit(127);
}

static __attribute__((noinline)) int
lead_group(void *arg)
{
	(void)arg;
	(void)prctl(PR_SET_NAME, "bk-group");
	(void)setpgid(0, 0);
	return (0);
}

/* Create a process group by starting a child that becomes its leader and exits
 * at once. The caller must have blocked all signals. Return the group's id, or
 * -1 with errno.
 *
 * The leader stays a zombie until spawn_release(). Process 1 waits for any child in
 * order to reap orphans, so it creates the leader without an exit signal, which hides
 * the leader from that wait. */
static __attribute__((noinline)) pid_t
make_group(void)
{
	alignas(16) static char stack[64 << 10];
	pid_t pid;

	if (getpid() == 1 &&
	    (pid = clone(lead_group, stack + sizeof(stack),
		 CLONE_VM | CLONE_VFORK, NULL)) != -1)
		return (pid);
	if ((pid = vfork()) == 0) /* NOLINT(bugprone-unsafe-functions) */
		_exit(lead_group(NULL));
	/* Under valgrind and QEMU, vfork() returns before the child has run. */
	if (pid != -1)
		(void)setpgid(pid, pid);
	return (pid);
}

void
spawn_release(pid_t group, const struct reaper *reaper)
{
	while (waitpid(group, NULL, __WALL) == -1 && errno == EINTR)
		continue;
	reaper_send(reaper, REAPER_EXITED, group);
}

/*
 * Start the command, and return its process id or -1 with errno.
 *
 * The child registers itself with the reaper, the helper process that
 * terminates the commands when hub-sub ends. posix_spawn() cannot do that. If
 * hub-sub registered the child instead and were killed just before doing so,
 * the command would keep running.
 */
static __attribute__((noinline)) pid_t
start(struct launch *l)
{
	sigset_t all, before;
	pid_t pid;

	(void)sigfillset(&all);
	(void)sigprocmask(SIG_SETMASK, &all, &before);
	if ((l->group = make_group()) == -1)
		pid = -1;
	else if ((pid = vfork()) == 0) /* NOLINT(bugprone-unsafe-functions) */
		execute(l);
	if (pid == -1)
		l->error = errno;
	else if (l->error != 0)
		(void)waitpid(pid, NULL, 0);
	if (l->error != 0 && l->group != -1)
		spawn_release(l->group, l->reaper);
	(void)sigprocmask(SIG_SETMASK, &before, NULL);
	errno = l->error;
	return (l->error == 0 ? pid : -1);
}

static int
find_file(const char *path)
{
	struct stat st;

	if (stat(path, &st) == -1)
		return (-1);
	if (S_ISREG(st.st_mode))
		return (faccessat(AT_FDCWD, path, X_OK, AT_EACCESS));
	errno = EACCES;
	return (-1);
}

/* Search for a program and set `path`. Return 0, or -1 with errno. */
static int
find_program(const char *program, char path[PATH_MAX])
{
	const char *at = getenv("PATH");
	int error = ENOENT;
	size_t len;

	if (strchr(program, '/') != NULL) {
		(void)snprintf(path, PATH_MAX, "%s", program);
		return (find_file(program));
	}
	if (at == NULL)
		at = "/bin:/usr/bin";
	for (;; at += len + 1) {
		len = strcspn(at, ":");
		/* An empty PATH element means the current directory. */
		(void)snprintf(path, PATH_MAX, "%.*s%s%s", (int)len, at,
		    len > 0 ? "/" : "", program);
		if (find_file(path) == 0)
			return (0);
		if (errno == EACCES)
			error = EACCES;
		if (at[len] == '\0')
			break;
	}
	errno = error;
	return (-1);
}

int
spawn_find(const char *program)
{
	char path[PATH_MAX];

	return (find_program(program, path));
}

int
spawn_exit_status(int error)
{
	if (error == ENOENT || error == ENOTDIR || error == ELOOP)
		return (EX_NOINPUT);
	return (error == EACCES || error == ENOEXEC ? EX_NOPERM : 0);
}

pid_t
spawn(char *const *command, const struct command_input *e, int reply,
    const struct reaper *reaper, pid_t *group)
{
	struct launch l = {.argv = command,
	    .reply = reply,
	    .reply_number = reply_number(reply),
	    .reaper = reaper};
	struct bk_buf texts = {0};
	pid_t pid;
	int error;

	if (find_program(command[0], l.path) == -1 ||
	    (l.input = make_input(e->text)) == -1)
		return (-1);
	put_message(&texts, e);
	xbuf_printf(&texts, "HUB_RETRY_FD=%d%c", l.reply_number, '\0');
	l.env = make_environment(&texts);
	pid = start(&l);
	error = errno;
	*group = l.group;
	free(l.env);
	bk_buf_fini(&texts);
	(void)close(l.input);
	errno = error;
	return (pid);
}
