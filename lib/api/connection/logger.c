/*
 * logger.c - turns the lines that the client layers log into error texts and
 * calls of the application's logger.
 *
 * Lines are queued, and delivered outside any fiber, because the runtimes of
 * other languages cannot be called on a fiber's stack.
 */
#include "api/connection/api.h"

#include "base/log/log.h"
#include "base/os/clock.h"

#include <bsd/string.h>
#include <sys/socket.h>

#define REPEAT_INTERVAL (60 * BK_SECOND)

static pthread_mutex_t logger_lock = PTHREAD_MUTEX_INITIALIZER;
static void (*logger)(void *arg, const char *line);
static void *logger_arg;
static int log_socket = -1;
static thread_local struct bk_connection *current;

void
bk_set_logger(void (*fn)(void *arg, const char *line), void *arg)
{
	(void)pthread_mutex_lock(&logger_lock);
	logger = fn;
	logger_arg = arg;
	(void)pthread_mutex_unlock(&logger_lock);
}

void
bk_set_log_socket(int fd)
{
	(void)pthread_mutex_lock(&logger_lock);
	log_socket = fd;
	(void)pthread_mutex_unlock(&logger_lock);
}

static void
deliver(void *arg)
{
	struct bk_buf *lines = arg;

	(void)pthread_mutex_lock(&logger_lock);
	while (bk_buf_len(lines) > 0) {
		const char *line = (const char *)bk_buf_head(lines);

		if (logger != NULL)
			logger(logger_arg, line);
		if (log_socket != -1)
			(void)send(log_socket, line, strlen(line),
			    MSG_DONTWAIT | MSG_NOSIGNAL);
		bk_buf_consume(lines, strlen(line) + 1);
	}
	(void)pthread_mutex_unlock(&logger_lock);
}

/* A call that waits for its servers logs the same error in each attempt. */
static bool
is_repeated(struct bk_connection *c, const char *error)
{
	int64_t now = bk_clock_now();

	if (now < c->repeat_error_at && strcmp(error, c->last_error) == 0)
		return (true);
	(void)strlcpy(c->last_error, error, sizeof(c->last_error));
	c->repeat_error_at = now + REPEAT_INTERVAL;
	return (false);
}

static void
collect(void *arg, enum bk_severity severity, const char *text)
{
	struct bk_connection *c = current;
	char line[BK_API_TEXT];

	(void)arg;
	if (c == NULL)
		return;
	bk_api_name_settings(line, text);
	if (severity == BK_LOG_ERROR) {
		(void)strlcpy(c->logged, line, sizeof(c->logged));
		if (bk_fiber_cancelled() || is_repeated(c, line))
			return;
	}
	(void)bk_buf_put(&c->warnings, line, strlen(line) + 1);
	(void)pthread_mutex_lock(&c->lock);
	bk_api_post(c, &c->deliver_warnings);
	(void)pthread_mutex_unlock(&c->lock);
}

void
bk_api_logger_init(void)
{
	bk_log_init("libbk", BK_LOG_WARNING, false);
	bk_log_to(collect, NULL);
}

void
bk_api_logger_after_fork(void)
{
	(void)pthread_mutex_init(&logger_lock, NULL);
	log_socket = -1;
}

void
bk_api_logger_attach(struct bk_connection *c)
{
	c->deliver_warnings =
	    (struct bk_api_task){.run = deliver, .arg = &c->warnings};
	current = c;
}

void
bk_api_logger_detach(struct bk_connection *c)
{
	deliver(&c->warnings);
	bk_buf_fini(&c->warnings);
	(void)pthread_mutex_lock(&c->lock);
	bk_api_withdraw(c, &c->deliver_warnings);
	(void)pthread_mutex_unlock(&c->lock);
	current = NULL;
}

bool
bk_api_is_connection_thread(void)
{
	return (current != NULL);
}
