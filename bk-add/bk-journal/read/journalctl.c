/* journalctl.c - starts and reads one journalctl process at a time. */
#include "bk-add/bk-journal/read/journalctl.h"

#include "base/log/log.h"
#include "base/xalloc.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

#define SORT_SIZE (32 << 20) /* The most output that waits for sorting. */
#define READ_SIZE 65536
#define LARGE_PIPE_SIZE (1 << 20)

enum bk_input_result
journalctl_fail(struct journalctl *c, int status, const char *why)
{
	bk_log(BK_LOG_ERROR, "journalctl: cannot read the journal: %s", why);
	c->exit = status;
	return (BK_INPUT_BAD);
}

enum bk_status
journalctl_out_of_memory(struct journalctl *c)
{
	(void)journalctl_fail(c, EX_OSERR, strerror(ENOMEM));
	return (BK_ESYS);
}

/* The functions below start the process. */

static void
append(struct words *to, const struct words *w, bool wanted)
{
	for (size_t i = 0; wanted && i < w->n; i++)
		words_add(to, "%s", w->all[i]);
}

/* Return the command line. The last --boot wins, and --dmesg implies one. */
static struct words
command(const struct journal_operands *j, int with, const char *const *more)
{
	static const char *const fixed[] = {"journalctl", "--output=json",
	    "--all", "--quiet", "--no-pager", NULL};
	static const char *const debug[] = {"env", "SYSTEMD_LOG_LEVEL=debug",
	    "SYSTEMD_LOG_TARGET=console", "SYSTEMD_LOG_COLOR=0", NULL};
	struct words argv = {0};

	for (size_t i = 0; (with & WITH_DEBUG) != 0 && debug[i] != NULL; i++)
		words_add(&argv, "%s", debug[i]);
	for (size_t i = 0; fixed[i] != NULL; i++)
		words_add(&argv, "%s", fixed[i]);
	append(&argv, &j->source, (with & WITH_FILE) == 0);
	append(&argv, &j->filter, (with & WITH_FILTER) != 0);
	append(&argv, &j->context, (with & WITH_MATCHES) != 0);
	append(&argv, &j->matches, (with & WITH_MATCHES) != 0);
	words_add(&argv, "--boot=all");
	while (*more != NULL)
		words_add(&argv, "%s", *more++);
	append(&argv, &j->start, (with & WITH_START) != 0);
	return (argv);
}

/* Start the process with its output going to `fd`. Return 0 or an errno. */
static int
spawn(struct journalctl *c, char **argv, int fd)
{
	bool debugs = (c->with & WITH_DEBUG) != 0;
	posix_spawn_file_actions_t actions;
	int error = posix_spawn_file_actions_init(&actions);

	if (error != 0)
		return (error);
	error = posix_spawn_file_actions_adddup2(&actions, fd, STDOUT_FILENO);
	if (error == 0 && (debugs || c->errors != -1))
		error = posix_spawn_file_actions_adddup2(&actions,
		    debugs ? fd : c->errors, STDERR_FILENO);
	if (error == 0 && (c->with & WITH_FILE) != 0)
		error = posix_spawn_file_actions_adddup2(&actions, c->file,
		    STDIN_FILENO);
	if (error == 0)
		error = posix_spawnp(&c->child, argv[0], &actions, NULL, argv,
		    environ);
	(void)posix_spawn_file_actions_destroy(&actions);
	return (error);
}

static void
on_readable(void *arg, int fd, int what)
{
	struct journalctl *c = arg;

	(void)fd;
	(void)what;
	bk_fd_want(c->watch, 0);
	if (c->querying)
		bk_event_signal(&c->has_output);
	else
		c->readable(c->arg);
}

static void
close_descriptors(struct journalctl *c)
{
	bk_fd_free(c->watch);
	(void)close(c->fd);
	if (c->errors != -1)
		(void)close(c->errors);
	c->watch = NULL;
	c->child = 0;
}

/* Return 0 or an errno. */
static int
start(struct journalctl *c, char **argv)
{
	int ends[2], error;

	if (pipe2(ends, O_CLOEXEC) == -1)
		return (errno);
	c->fd = ends[0];
	if ((c->with & WITH_LARGE_PIPE) != 0)
		(void)fcntl(c->fd, F_SETPIPE_SZ, LARGE_PIPE_SIZE);
	/* Without this file, the diagnostics go to standard error. */
	c->errors = memfd_create("journalctl", MFD_CLOEXEC);
	error = spawn(c, argv, ends[1]);
	(void)close(ends[1]);
	if (error != 0) {
		close_descriptors(c);
		return (error);
	}
	c->watch = bk_fd_new(c->s->loop, c->fd, 0, on_readable, c);
	return (c->watch == NULL || fcntl(c->fd, F_SETFL, O_NONBLOCK) == -1 ?
		errno :
		0);
}

bool
journalctl_start(struct journalctl *c, int with, const char *const *more)
{
	struct words argv = command(c->operands, with, more);
	int error;

	journalctl_stop(c);
	c->with = with;
	if ((error = start(c, argv.all)) != 0)
		(void)journalctl_fail(c,
		    error == ENOENT ? EX_NOINPUT : EX_OSERR, strerror(error));
	words_fini(&argv);
	return (error == 0);
}

/* The functions below end the process. */

static void
log_notes(struct journalctl *c)
{
	for (char *line, *rest = c->notes;
	     (line = strsep(&rest, "\n")) != NULL;)
		if (*line != '\0') {
			c->has_shown_notes = true;
			bk_log(c->has_failed ? BK_LOG_ERROR : BK_LOG_WARNING,
			    "journalctl: %s", line);
		}
}

enum bk_input_result
journalctl_report(struct journalctl *c)
{
	log_notes(c);
	return (journalctl_fail(c, EX_IOERR, "the command has failed"));
}

/* Wait for the process, which has ended or is killed. The diagnostics of a successful
 * process, such as a note about a truncated file, are logged only once, because every
 * later process repeats them. */
static void
reap(struct journalctl *c, bool kill_it)
{
	int status = 0;
	bool found_nothing;
	ssize_t n;

	if (kill_it)
		(void)kill(c->child, SIGKILL);
	while (waitpid(c->child, &status, 0) == -1 && errno == EINTR)
		continue;
	n = pread(c->errors, c->notes, sizeof(c->notes) - 1, 0);
	c->notes[n > 0 ? n : 0] = '\0';
	close_descriptors(c);
	found_nothing = c->operands->greps && (c->with & WITH_FILTER) != 0 &&
	    n <= 0 && WIFEXITED(status) && WEXITSTATUS(status) == 1;
	c->has_failed = !kill_it &&
	    (bk_buf_len(&c->output) > c->complete ||
		(status != 0 && (c->with & WITH_DEBUG) == 0 && !found_nothing));
	if (!c->has_failed && !c->has_shown_notes && (c->with & MAY_FAIL) == 0)
		log_notes(c);
}

void
journalctl_stop(struct journalctl *c)
{
	if (c->child != 0)
		reap(c, true);
	bk_buf_fini(&c->output);
	c->complete = c->ready = c->sorted = 0;
}

/* The functions below read the output. */

/* Read more output, or its end. Return BK_INPUT_ITEM in both cases. */
static enum bk_input_result
read_more(struct journalctl *c)
{
	uint8_t *to = xbuf_reserve(&c->output, READ_SIZE);
	ssize_t n;

	if ((n = read(c->fd, to, READ_SIZE)) > 0) {
		bk_buf_commit(&c->output, (size_t)n);
		c->reads++;
		if ((to = memrchr(to, '\n', (size_t)n)) != NULL)
			c->complete =
			    (size_t)(to + 1 - bk_buf_head(&c->output));
		return (BK_INPUT_ITEM);
	}
	if (n == -1 && errno != EAGAIN && errno != EINTR)
		return (journalctl_fail(c, EX_IOERR, strerror(errno)));
	if (n == -1) {
		bk_fd_want(c->watch, BK_READABLE);
		return (BK_INPUT_WAIT);
	}
	reap(c, false);
	if (c->has_failed && (c->with & MAY_FAIL) == 0)
		return (journalctl_report(c));
	c->ready = c->has_failed ? 0 : c->complete;
	return (BK_INPUT_ITEM);
}

/* Return the complete line that has the byte at `offset`. */
static struct bk_bytes
line_at(const struct journalctl *c, size_t offset)
{
	const uint8_t *head = bk_buf_content(&c->output).data;
	const uint8_t *from = memrchr(head, '\n', offset);
	const uint8_t *end = memchr(head + offset, '\n', c->complete - offset);

	from = from != NULL ? from + 1 : head;
	return ((struct bk_bytes){from, (size_t)(end - from)});
}

/* Insert the next line among the sorted ones. If its time differs, they are ready. */
static enum bk_input_result
sort_line(struct journalctl *c)
{
	struct bk_bytes line = line_at(c, c->sorted);
	size_t to = c->sorted, len = line.len + 1;
	struct stamp entry, before;
	uint8_t *spare, *head;

	for (bool valid = stamp_of_entry(&entry, line); to > 0;
	     to -= line.len + 1) {
		line = line_at(c, to - 1);
		if (!valid || to > SORT_SIZE ||
		    !stamp_of_entry(&before, line) ||
		    before.monotonic != entry.monotonic)
			c->ready = to;
		if (c->ready > 0 || before.number <= entry.number)
			break;
	}
	spare = xbuf_reserve(&c->output, len);
	head = bk_buf_head(&c->output);
	memcpy(spare, head + c->sorted, len);
	memmove(head + to + len, head + to, c->sorted - to);
	memcpy(head + to, spare, len);
	c->sorted += len;
	return (BK_INPUT_ITEM);
}

enum bk_input_result
journalctl_peek(struct journalctl *c, struct bk_bytes *line)
{
	enum bk_input_result result = BK_INPUT_ITEM;

	while (c->ready == 0 && result == BK_INPUT_ITEM)
		if (c->sorted == c->complete)
			result = c->child != 0 ? read_more(c) : BK_INPUT_END;
		else if ((c->with & WITH_SORTING) != 0)
			result = sort_line(c);
		else
			c->ready = c->sorted = c->complete;
	if (result == BK_INPUT_ITEM)
		*line = line_at(c, 0);
	return (result);
}

enum bk_input_result
journalctl_peek_entry(struct journalctl *c, struct bk_bytes *line,
    struct stamp *entry)
{
	enum bk_input_result result = journalctl_peek(c, line);

	if (result == BK_INPUT_ITEM && !stamp_of_entry(entry, *line))
		return (journalctl_fail(c, EX_IOERR,
		    "the command has printed a line that is not an entry"));
	return (result);
}

void
journalctl_consume(struct journalctl *c, size_t len)
{
	bk_buf_consume(&c->output, len);
	c->complete -= len;
	c->sorted -= len;
	c->ready -= len;
}

bool
journalctl_is_waiting(const struct journalctl *c)
{
	char path[32], state = 'S';
	FILE *file;

	(void)snprintf(path, sizeof(path), "/proc/%ld/stat", (long)c->child);
	if ((file = fopen(path, "re")) != NULL) {
		if (fscanf(file, "%*s (%*[^)]) %c", &state) != 1)
			state = 'S';
		(void)fclose(file);
	}
	return (state == 'S' && bk_buf_len(&c->output) == 0);
}

enum bk_status
journalctl_query(struct journalctl *c, int with, const char *const *more,
    bool (*each)(void *arg, struct bk_bytes line), void *arg)
{
	enum bk_status status =
	    journalctl_start(c, with, more) ? BK_OK : BK_ESYS;
	enum bk_input_result result;
	struct bk_bytes line;

	c->querying = true;
	while (status == BK_OK &&
	    (result = journalctl_peek(c, &line)) != BK_INPUT_END) {
		if (result == BK_INPUT_BAD)
			status = BK_ESYS;
		else if (result == BK_INPUT_WAIT)
			status = bk_event_wait(c->s->env, &c->has_output,
			    BK_FOREVER);
		else if (each == NULL || each(arg, line))
			journalctl_consume(c, line.len + 1);
		else
			break;
	}
	c->querying = false;
	journalctl_stop(c);
	return (status);
}
