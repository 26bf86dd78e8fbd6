/* libbk_process SCENARIO: checks how libbk treats the process that links it. */
#include "t/lib/helper/libbk.h"

#include <dirent.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static int forks, warnings;

static void
count_fork(void)
{
	forks++;
}

static _Atomic bool is_warned;

static void
count_warning(void *connection, const char *line)
{
	warnings += strstr(line, "no cluster is configured") != NULL;
	if (connection == NULL)
		return;
	EXPECT(BK_INVALID, bk_delete_log(connection, "log"));
	is_warned = true;
}

/* The library warns about a receiver that waits while its window is full. */
static void
cause_warning(struct bk_connection *c)
{
	const struct bk_item *item;
	struct bk_subscription *s;

	MUST(bk_subscribe(c, "t", "me", 0, "window 1", &s));
	MUST(bk_publish(c, "t", "", 0, NULL));
	MUST(bk_receive(s, -1, &item));
	while (!is_warned)
		EXPECT(BK_AGAIN, bk_receive(s, 1000, &item));
	MUST(bk_subscription_close(s));
}

static int
count_descriptors(void)
{
	DIR *dir = opendir("/proc/self/fd");
	int n = 0;

	CHECK(dir != NULL);
	while (readdir(dir) != NULL)
		n++;
	(void)closedir(dir);
	return (n);
}

static void
write_line(struct bk_connection *c, const char *log, const char *text)
{
	struct bk_appender *a;

	MUST(bk_write_log(c, log, 0, NULL, &a));
	MUST(append_text(a, text, NULL));
	MUST(bk_appender_close(a));
}

/* Start the local cluster, and leave no trace in this process. */
static void
traces(void)
{
	struct sigaction before[NSIG] = {0}, after = {0};
	int descriptors = count_descriptors();
	struct bk_connection *c;

	for (int i = 1; i < NSIG; i++)
		(void)sigaction(i, NULL, &before[i]);
	CHECK(pthread_atfork(count_fork, NULL, NULL) == 0);
	bk_set_logger(count_warning, NULL);
	c = connect_with(NULL);
	bk_set_logger(count_warning, c);
	write_line(c, "log", "one");
	cause_warning(c);
	bk_disconnect(c);
	for (int i = 1; i < NSIG; i++)
		CHECK(sigaction(i, NULL, &after) == -1 ||
		    after.sa_handler == before[i].sa_handler);
	CHECK(
	    warnings == 1 && forks == 0 && count_descriptors() == descriptors);
	CHECK(waitpid(-1, NULL, WNOHANG) == -1 && errno == ECHILD);
}

/* Every shortage of descriptors must give an error, until there are enough. */
static void
shortage(void)
{
	struct bk_connection *c;
	struct rlimit limit;
	rlim_t usual;
	int failures = 0;

	CHECK(getrlimit(RLIMIT_NOFILE, &limit) == 0);
	usual = limit.rlim_cur;
	for (limit.rlim_cur = 3; setrlimit(RLIMIT_NOFILE, &limit) == 0 &&
	     bk_connect(NULL, &c) != BK_OK;
	     limit.rlim_cur++)
		CHECK(*bk_error() != '\0' && ++failures < 100);
	limit.rlim_cur = usual;
	CHECK(failures > 0 && setrlimit(RLIMIT_NOFILE, &limit) == 0);
	bk_disconnect(c);
}

/* A daemon's stray output must not reach a descriptor of the library. */
static void
closed(void)
{
	struct bk_connection *c;

	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		(void)close(fd);
	c = connect_with(NULL);
	for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
		CHECK(write(fd, "stray text\n", 11) == -1 && errno == EBADF);
	write_line(c, "log", "one");
	bk_disconnect(c);
}

static void
use_in_child(struct bk_connection *c, struct bk_appender *a,
    struct bk_stream *s)
{
	const struct bk_item *item;
	struct bk_appender *second;

	EXPECT(BK_INVALID, append_text(a, "child", NULL));
	EXPECT(BK_INVALID, bk_read(s, 0, &item));
	EXPECT(BK_INVALID, bk_write_log(c, "other", 0, NULL, &second));
	EXPECT(BK_INVALID, bk_appender_close(a));
	bk_stream_close(s);
	bk_disconnect(c);
	c = connect_with(NULL);
	EXPECT(BK_BUSY, bk_write_log(c, "log", 0, NULL, &second));
	write_line(c, "other", "child");
	bk_disconnect(c);
}

static void
forking(void)
{
	struct bk_connection *c = connect_with(NULL);
	struct bk_appender *a;
	struct bk_stream *s;
	int status;
	pid_t pid;

	MUST(bk_write_log(c, "log", 0, NULL, &a));
	MUST(bk_read_log(c, "log", NULL, BK_FOLLOW, NULL, &s));
	MUST(append_text(a, "before", NULL));
	/* The allocator of the sanitizers does not survive a fork while another
	 * thread allocates, so first let the connection become idle. */
	CHECK(reads_text(s, "before"));
	if ((pid = fork()) == 0) {
		use_in_child(c, a, s);
		_exit(0);
	}
	CHECK(waitpid(pid, &status, 0) == pid && status == 0);
	MUST(append_text(a, "after", NULL));
	CHECK(reads_text(s, "after"));
	bk_stream_close(s);
	MUST(bk_appender_close(a));
	bk_disconnect(c);
}

/* The test kills the local bookies during the pause. */
static void
revival(void)
{
	struct bk_connection *c = connect_with(NULL);

	pause_at("connected");
	write_line(c, "log", "one");
	bk_disconnect(c);
}

/* Write to the clusters of both arguments at once. */
static void
clusters(void)
{
	struct bk_connection *first = connect_with(arguments[0]),
			     *second = connect_with(arguments[1]);

	write_line(first, "log", "first");
	write_line(second, "log", "second");
	bk_disconnect(first);
	bk_disconnect(second);
}

int
main(int argc, char **argv)
{
	static const struct scenario scenarios[] = {{"traces", traces},
	    {"shortage", shortage}, {"fork", forking}, {"clusters", clusters},
	    {"revival", revival}, {"closed", closed}, {0}};

	(void)argc;
	return (run_scenario(scenarios, argv));
}
