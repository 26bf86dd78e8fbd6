/* service.c - identifies this process's unit, and writes the record of its failed start. */
#include "bk-add/writer/record/service.h"

#include "base/os/env_list.h"
#include "base/text/text.h"
#include "bk-add/writer/conf/host.h"
#include "bk-add/writer/record/record_text.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "config/opt/config_table.h"
#include "connect/runtime.h"
#include "daemon/process/logging.h"
#include "meta/chain/shipper_record.h"

#include <bsd/string.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

/* How long the record may delay the exit. */
#define RECORD_SECONDS 3
#define SUFFIX ".service"

static struct {
	const struct bk_program *program; /* NULL unless this is a service. */
	int argc;
	char **argv;
	bool is_watched;
	char unit[NAME_MAX + 1];
	/* "HOST:UNIT". It ignores --host, which a failed start may not have parsed. */
	char name[HOST_NAME_MAX + NAME_MAX + 2], host[HOST_NAME_MAX + 1];
	char id[BK_SHIPPER_ID_SIZE];
	char error[1024]; /* The first error that was logged. */
} self;

/* Return whether systemd has started this instance for one connection. */
static bool
has_connection(void)
{
	char name[sizeof("connection")];
	struct sockaddr peer;
	socklen_t size = sizeof(peer);

	(void)bk_env_item("LISTEN_FDNAMES", 0, name, sizeof(name));
	return (strcmp(name, "connection") == 0 ||
	    getpeername(STDIN_FILENO, &peer, &size) == 0);
}

/* Find the innermost service in the path of the control group, or leave `unit` unchanged. */
static void
find_unit(char unit[NAME_MAX + 1])
{
	FILE *groups = fopen("/proc/self/cgroup", "re");
	char line[PATH_MAX], *rest, *part, *instance;

	if (groups == NULL)
		return;
	while ((rest = fgets(line, sizeof(line), groups)) != NULL) {
		if (strncmp(line, "0::", 3) != 0 &&
		    strstr(line, ":name=systemd:") == NULL)
			continue;
		while ((part = strsep(&rest, "/\n")) != NULL) {
			const char *dot = strrchr(part, '.');

			if (dot == NULL || strcmp(dot, SUFFIX) != 0)
				continue;
			/* Otherwise each connection would leave another record. */
			if ((instance = strchr(part, '@')) != NULL &&
			    has_connection())
				instance[1] = '\0';
			(void)strlcpy(unit, part, NAME_MAX + 1);
		}
	}
	(void)fclose(groups);
}

/* Shells and cron jobs can inherit systemd's variables, so their presence proves nothing.
 * Before version 248, systemd does not name the main process. Several commands may then
 * share a unit, so each is identified by its last argument. */
static bool
identify(const char *last_argument)
{
	const char *pid = getenv("SYSTEMD_EXEC_PID");
	bool is_service = pid != NULL ?
	    bk_digits_value(pid) == getpid() && !isatty(STDERR_FILENO) :
	    getenv("INVOCATION_ID") != NULL &&
		bk_logging_is_journal(STDERR_FILENO);

	if (!is_service)
		return (false);
	(void)strlcpy(self.unit, last_argument, sizeof(self.unit));
	if (pid != NULL)
		find_unit(self.unit);
	(void)strlcpy(self.host, host_name(), sizeof(self.host));
	return (true);
}

/* A gate knows the machine by the name in the setting "host", which is loaded by now. */
static void
name_record(void)
{
	const struct bk_config_entry *e =
	    bk_config_next("bk-add", "host", NULL);

	if (e != NULL)
		(void)strlcpy(self.host, e->line.value, sizeof(self.host));
	(void)snprintf(self.name, sizeof(self.name), "%s:%s", self.host,
	    self.unit);
	bk_shipper_record_id(self.name, self.id);
}

/* The next two functions run in a child process, whose exit frees their memory. */

/* An unchanged record is not written again, because the unit may restart every few seconds. */
static void
write_record(const struct bk_tree *tree)
{
	struct bk_shipper_record r = {.host = self.host,
	    .logs = "",
	    .process = ""};
	struct bk_buf name = {0}, error = {0}, data = {0};
	char path[BK_PATH_MAX + 1];
	struct bk_node old;

	name_record();
	record_text_put(&name, self.name);
	record_text_put(&error, self.error);
	r.name = (const char *)bk_buf_head(&name);
	r.input_error = (const char *)bk_buf_head(&error);
	if (bk_shipper_record_encode(&r, &data) != 0)
		return;
	bk_tree_path(tree, path, BK_SHIPPER_RECORD, self.id);
	if (bk_node_get(tree->meta, path, BK_NO_WATCH, &old) == BK_ENONODE)
		(void)bk_tree_ensure(tree, path, bk_buf_content(&data));
	else if (!bk_bytes_equal(old.data, bk_buf_content(&data)))
		(void)bk_node_set(tree->meta, path, bk_buf_content(&data),
		    BK_ANY_VERSION, NULL);
}

static void
record_failure(void)
{
	struct bk_runtime *s;

	bk_log_level(BK_LOG_NOTICE);
	if (bk_opt_salvage(self.program, self.argc, self.argv) == -1 ||
	    bk_runtime_open(&(struct bk_runtime_config){.cluster =
							    bk_common.cluster,
				.auth_file = bk_common.auth_file},
		&s) != BK_OK)
		return;
	write_record(&s->tree);
	bk_runtime_close(s);
}

/* A child does the work, so that nothing can change the exit status or outlast the limit. */
static void
at_exit(void)
{
	pid_t child;

	if (!self.is_watched || *self.error == '\0' || (child = fork()) == -1)
		return;
	if (child == 0) {
		service_unwatch();
		(void)signal(SIGALRM, SIG_DFL);
		(void)alarm(RECORD_SECONDS);
		record_failure();
		_exit(EXIT_SUCCESS);
	}
	(void)waitpid(child, NULL, 0);
}

static void
note_error(void *arg, enum bk_severity severity, const char *line)
{
	(void)arg;
	if (severity == BK_LOG_ERROR && *self.error == '\0')
		(void)strlcpy(self.error, line, sizeof(self.error));
	bk_log_deliver(severity, line);
}

void
service_watch(const struct bk_program *p, int argc, char **argv)
{
	if (argc < 1 || !identify(argv[argc - 1]) || atexit(at_exit) != 0)
		return;
	self.program = p;
	self.argc = argc;
	self.argv = argv;
	self.is_watched = true;
	bk_log_filter(note_error, NULL);
}

void
service_unwatch(void)
{
	if (self.is_watched)
		bk_log_filter(NULL, NULL);
	self.is_watched = false;
}

bool
service_is_self(void)
{
	return (self.program != NULL);
}

enum bk_status
service_clear(const struct bk_tree *tree)
{
	char path[BK_PATH_MAX + 1];

	if (!service_is_self())
		return (BK_OK);
	name_record();
	bk_tree_path(tree, path, BK_SHIPPER_RECORD, self.id);
	return (bk_tree_delete(tree, path, BK_ANY_VERSION));
}
