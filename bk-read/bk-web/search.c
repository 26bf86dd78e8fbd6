/*
 * search.c - copies a child's lines to its reply, and ends the child if the client leaves.
 *
 * Only complete lines are sent, so the two pipes cannot mix, and a killed child leaves no partial
 * object. While the client is behind, the pipes are not read, which blocks the child.
 */
#include "bk-read/bk-web/search.h"

#include "base/xalloc.h"
#include "bk-read/bk-web/child.h"
#include "format/json.h"

#include <assert.h>
#include <bsd/sys/queue.h>
#include <errno.h>
#include <event2/buffer.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

constexpr size_t READ_SIZE = 64 << 10;
/* JSON needs six bytes for a control character, and the fields repeat an entry's text. */
constexpr size_t LINE_MAX_MIB = 64;
/* A child has this long to close its session with the metadata store. */
constexpr int64_t KILL_DELAY = BK_SECOND;

struct pipe {
	struct search *search;
	int fd; /* This is -1 after the end. */
	struct bk_fd *watch;
	struct bk_buf pending; /* The start of a line. */
	/* Add complete lines to the reply. Return NULL, or why the search must end. */
	const char *(*add_lines)(struct search *s, struct bk_bytes lines);
};

struct search {
	LIST_ENTRY(search) link;
	struct searches *all;
	struct evhttp_request *req; /* This is NULL after the reply. */
	struct evbuffer *unsent;
	pid_t pid; /* This is 0 once the child is reaped. */
	int wait_status;
	struct pipe output, errors;
	struct bk_timer *kill;
};

struct searches {
	struct bk_loop *loop;
	struct bk_http_server *http;
	struct bk_signal *child_ended;
	LIST_HEAD(, search) list;
	size_t count;
};

static const char no_memory[] = "bk-web is out of memory.";

/* The functions below compose the reply. */

static const char *
add_note(struct search *s, const char *kind, struct bk_bytes text)
{
	struct bk_buf line = {};
	struct bk_json j = {.out = &line};

	bk_json_open(&j, nullptr, '[');
	bk_json_text(&j, nullptr, kind);
	bk_json_text_or_null(&j, nullptr, text);
	bk_json_close(&j, ']');
	j.failed = j.failed || bk_buf_put_u8(&line, '\n') == -1 ||
	    evbuffer_add(s->unsent, bk_buf_head(&line), bk_buf_len(&line)) ==
		-1;
	bk_buf_fini(&line);
	return (j.failed ? no_memory : nullptr);
}

/* Remove the first line from `lines`, and return it without its newline. */
static struct bk_bytes
take_line(struct bk_bytes *lines)
{
	const uint8_t *end = memchr(lines->data, '\n', lines->len);
	struct bk_bytes line = {lines->data, (size_t)(end - lines->data)};

	assert(end != nullptr);
	*lines = (struct bk_bytes){end + 1, lines->len - line.len - 1};
	return (line);
}

static const char *
add_errors(struct search *s, struct bk_bytes lines)
{
	const char *why = nullptr;

	while (why == nullptr && lines.len > 0) {
		struct bk_bytes line = take_line(&lines);

		if (line.len > 0)
			why = add_note(s, "stderr", line);
	}
	return (why);
}

/* A line that is not an object could pass for one of bk-web's own. */
static const char *
add_output(struct search *s, struct bk_bytes lines)
{
	struct bk_bytes rest = lines;

	while (rest.len > 0 && rest.data[0] == '{')
		(void)take_line(&rest);
	if (evbuffer_add(s->unsent, lines.data, lines.len - rest.len) == -1)
		return (no_memory);
	return (rest.len > 0 ?
		"The command printed a line that is not a JSON object." :
		nullptr);
}

/* The functions below end a search. */

static void
close_pipe(struct pipe *p)
{
	bk_fd_free(p->watch);
	p->watch = nullptr;
	if (p->fd != -1)
		(void)close(p->fd);
	p->fd = -1;
	bk_buf_fini(&p->pending);
}

static void
search_free(struct search *s)
{
	assert(s->req == nullptr && s->pid == 0);
	LIST_REMOVE(s, link);
	s->all->count--;
	bk_timer_free(s->kill);
	if (s->unsent != nullptr)
		evbuffer_free(s->unsent);
	free(s);
}

static void
on_kill(void *arg)
{
	const struct search *s = arg;

	assert(s->pid > 0);
	(void)kill(s->pid, SIGKILL);
}

/* End the reply as it is, and the child. This may free the search. */
static void
stop(void *arg)
{
	struct search *s = arg;

	if (s->req != nullptr)
		bk_http_stream_end(s->all->http, s->req);
	s->req = nullptr;
	close_pipe(&s->output);
	close_pipe(&s->errors);
	if (s->pid == 0) {
		search_free(s);
		return;
	}
	(void)kill(s->pid, SIGTERM);
	bk_timer_set(s->kill, KILL_DELAY);
}

/* Complete the reply, and stop. `error` may be NULL. */
static void
finish(struct search *s, const char *error, int status)
{
	if (error != nullptr)
		(void)add_note(s, "error", bk_text_bytes(error));
	(void)evbuffer_add_printf(s->unsent, "[\"exit\",%d]\n", status);
	evhttp_send_reply_chunk(s->req, s->unsent);
	stop(s);
}

static void
finish_if_done(struct search *s)
{
	char error[100];

	if (s->pid != 0 || s->output.fd != -1 || s->errors.fd != -1)
		return;
	if (s->req == nullptr) {
		search_free(s);
	} else if (WIFEXITED(s->wait_status)) {
		finish(s, nullptr, WEXITSTATUS(s->wait_status));
	} else {
		(void)snprintf(error, sizeof(error),
		    "The search was ended by signal %d (%s).",
		    WTERMSIG(s->wait_status),
		    strsignal(WTERMSIG(s->wait_status)));
		finish(s, error, 128 + WTERMSIG(s->wait_status));
	}
}

static void
on_child_ended(void *arg, int)
{
	struct searches *all = arg;
	struct search *s, *next;

	LIST_FOREACH_SAFE(s, &all->list, link, next) {
		if (s->pid == 0 ||
		    waitpid(s->pid, &s->wait_status, WNOHANG) <= 0)
			continue;
		s->pid = 0;
		finish_if_done(s);
	}
}

/* The functions below read the pipes. */

static void
watch_pipes(const struct search *s, int what)
{
	if (s->output.watch != nullptr)
		bk_fd_want(s->output.watch, what);
	if (s->errors.watch != nullptr)
		bk_fd_want(s->errors.watch, what);
}

static void
on_sent(struct evhttp_connection *, void *arg)
{
	watch_pipes(arg, BK_READABLE);
}

/* Pass on the lines that end in the last `added` bytes. Return NULL, or why the search
 * must end. */
static const char *
take_lines(struct pipe *p, size_t added)
{
	static_assert(LINE_MAX_MIB == 64, "update the message");
	struct bk_bytes all = bk_buf_content(&p->pending);
	const uint8_t *last = memrchr(all.data + all.len - added, '\n', added);
	const char *why;

	if (last == nullptr)
		return (all.len > LINE_MAX_MIB << 20 ?
			"An entry needs more than 64 MiB as JSON; read it with bk-read in a shell." :
			nullptr);
	all.len = (size_t)(last + 1 - all.data);
	why = p->add_lines(p->search, all);
	bk_buf_consume(&p->pending, all.len);
	return (why);
}

/* Return NULL, or why the search must end. An incomplete last line is only left by a child that
 * failed, and its status reports that. */
static const char *
read_pipe(struct pipe *p)
{
	uint8_t *space = xbuf_reserve(&p->pending, READ_SIZE);
	ssize_t n;

	if ((n = read(p->fd, space, READ_SIZE)) == -1)
		return (errno == EAGAIN || errno == EINTR ?
			nullptr :
			"bk-web cannot read the command's output.");
	if (n == 0) {
		close_pipe(p);
		return (nullptr);
	}
	bk_buf_commit(&p->pending, (size_t)n);
	return (take_lines(p, (size_t)n));
}

static void
on_readable(void *arg, int, int)
{
	struct pipe *p = arg;
	struct search *s = p->search;
	const char *why = read_pipe(p);

	if (why != nullptr) {
		finish(s, why, EX_SOFTWARE);
	} else if (evbuffer_get_length(s->unsent) > 0) {
		watch_pipes(s, 0);
		evhttp_send_reply_chunk_with_cb(s->req, s->unsent, on_sent, s);
	} else {
		finish_if_done(s);
	}
}

/* The functions below start searches. */

static bool
watch_pipe(struct search *s, struct pipe *p)
{
	p->search = s;
	p->watch = bk_fd_new(s->all->loop, p->fd, BK_READABLE, on_readable, p);
	return (p->watch != nullptr);
}

int
searches_start(struct searches *all, const struct query *q,
    struct evhttp_request *req)
{
	struct search *s = xcalloc(1, sizeof(*s));
	struct child child;
	int error = ENOMEM;

	s->all = all;
	s->output = (struct pipe){.fd = -1, .add_lines = add_output};
	s->errors = (struct pipe){.fd = -1, .add_lines = add_errors};
	LIST_INSERT_HEAD(&all->list, s, link);
	all->count++;
	s->unsent = xnonnull(evbuffer_new());
	s->kill = xnonnull(bk_timer_new(all->loop, on_kill, s));
	if (child_start(&child, q) == -1) {
		error = errno;
		goto fail;
	}
	s->pid = child.pid;
	s->output.fd = child.output;
	s->errors.fd = child.errors;
	if (!watch_pipe(s, &s->output) || !watch_pipe(s, &s->errors))
		goto fail;
	s->req = req;
	bk_http_stream_begin(all->http, req, stop, s);
	return (0);
fail:
	stop(s);
	errno = error;
	return (-1);
}

size_t
searches_count(const struct searches *all)
{
	return (all->count);
}

struct searches *
searches_new(struct bk_loop *loop, struct bk_http_server *http)
{
	struct searches *all = xcalloc(1, sizeof(*all));

	all->loop = loop;
	all->http = http;
	all->child_ended = bk_signal_new(loop, SIGCHLD, on_child_ended, all);
	if (all->child_ended != nullptr)
		return (all);
	free(all);
	return (nullptr);
}

void
searches_free(struct searches *all)
{
	struct search *s, *next;

	if (all == nullptr)
		return;
	LIST_FOREACH_SAFE(s, &all->list, link, next)
		if (s->req != nullptr)
			stop(s);
	while (all->count > 0)
		(void)bk_loop_run_until(all->loop, &(bool){false},
		    bk_clock_now() + 10 * BK_MS);
	bk_signal_free(all->child_ended);
	free(all);
}
