/*
 * spawn.c - builds a command's environment and standard input, and starts it.
 */
#include "hub-sub/spawn.h"

#include "wire/hedwig.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

extern char **environ;

/* Append an environment variable to `out`, as a NUL-terminated string made of
 * `prefix`, `name`, "=" and `value`. Skip the variable if its value contains a
 * NUL byte. */
static int
put_variable(struct bk_buf *out, const char *prefix, struct bk_bytes name,
    struct bk_bytes value)
{
	if (value.len > 0 && memchr(value.data, '\0', value.len) != NULL)
		return (0);
	if (bk_buf_put(out, prefix, strlen(prefix)) == -1)
		return (-1);
	for (size_t i = 0; i < name.len; i++)
		if (bk_buf_put_u8(out,
			isalnum(name.data[i]) ? name.data[i] : '_') == -1)
			return (-1);
	if (bk_buf_put_u8(out, '=') == -1 ||
	    bk_buf_put(out, value.data, value.len) == -1)
		return (-1);
	return (bk_buf_put_u8(out, '\0'));
}

static int
put_message(struct bk_buf *out, const struct command_input *e)
{
	const struct bk_bytes none = {NULL, 0};
	struct bk_bytes properties = bk_hub_properties(e->header), name, value;
	struct bk_cursor map;

	if (put_variable(out, "HUB_TOPIC", none, e->topic) == -1 ||
	    put_variable(out, "HUB_REGION", none, e->region) == -1 ||
	    bk_buf_printf(out, "HUB_ID=%" PRIu64 "%c", e->id, '\0') == -1 ||
	    bk_buf_printf(out, "HUB_DELIVERY=%" PRId64 "%c", e->delivery,
		'\0') == -1)
		return (-1);
	bk_cursor_init(&map, properties.data, properties.len);
	while (bk_hub_map_next(&map, &name, &value))
		if (put_variable(out, "HUB_HEADER_", name, value) == -1)
			return (-1);
	return (0);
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
 * HUB_ variables are dropped, because they may describe another message. */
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
	env = reallocarray(NULL, have + n + 1, sizeof(*env));
	if (env == NULL)
		return (NULL);
	n = 0;
	for (size_t i = 0; i < have; i++)
		if (strncmp(environ[i], "HUB_", 4) != 0)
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
	int fd = memfd_create("message", MFD_CLOEXEC);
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

/* Spawn the command with no signals blocked, and with the default actions for
 * SIGPIPE and SIGUSR1. Return 0 or an errno value. */
static int
start(char *const *command, int input, char *const *env, pid_t *pid)
{
	posix_spawn_file_actions_t files;
	posix_spawnattr_t attributes;
	sigset_t defaults, none;
	int error;

	(void)sigemptyset(&none);
	(void)sigemptyset(&defaults);
	(void)sigaddset(&defaults, SIGPIPE);
	(void)sigaddset(&defaults, SIGUSR1);
	if ((error = posix_spawnattr_init(&attributes)) != 0)
		return (error);
	if ((error = posix_spawn_file_actions_init(&files)) == 0) {
		(void)posix_spawnattr_setflags(&attributes,
		    POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSIGMASK);
		(void)posix_spawnattr_setsigdefault(&attributes, &defaults);
		(void)posix_spawnattr_setsigmask(&attributes, &none);
		error = posix_spawn_file_actions_adddup2(&files, input,
		    STDIN_FILENO);
		if (error == 0)
			error = posix_spawnp(pid, command[0], &files,
			    &attributes, command, env);
		(void)posix_spawn_file_actions_destroy(&files);
	}
	(void)posix_spawnattr_destroy(&attributes);
	return (error);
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

int
spawn_find(const char *program)
{
	const char *at = getenv("PATH");
	char path[PATH_MAX];
	int error = ENOENT;
	size_t len;

	if (strchr(program, '/') != NULL)
		return (find_file(program));
	if (at == NULL)
		at = "/bin:/usr/bin";
	for (;; at += len + 1) {
		len = strcspn(at, ":");
		/* An empty PATH element means the current directory. */
		(void)snprintf(path, sizeof(path), "%.*s%s%s", (int)len, at,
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
spawn_exit_status(int error)
{
	if (error == ENOENT || error == ENOTDIR || error == ELOOP)
		return (EX_NOINPUT);
	return (error == EACCES || error == ENOEXEC ? EX_NOPERM : 0);
}

pid_t
spawn(char *const *command, const struct command_input *e)
{
	struct bk_buf texts = {0};
	char **env = NULL;
	int input = make_input(e->text), error = errno;
	pid_t pid = -1;

	if (input != -1 && put_message(&texts, e) == 0)
		env = make_environment(&texts);
	if (env != NULL)
		error = start(command, input, env, &pid);
	else if (input != -1)
		error = ENOMEM;
	free(env);
	bk_buf_fini(&texts);
	if (input != -1)
		(void)close(input);
	errno = error;
	return (error == 0 ? pid : -1);
}
