/* server.c - checks each request, and replies with a file, a search or a refusal. */
#include "bk-read/bk-web/server.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-read/bk-web/files.h"
#include "bk-read/bk-web/search.h"

#include <errno.h>
#include <event2/buffer.h>
#include <signal.h>
#include <stdarg.h>
#include <sysexits.h>

constexpr size_t QUERY_MAX_KIB = 64;
/* Above this size, libevent refuses a request with a text of its own. */
constexpr size_t BODY_MAX = 8 << 20;
/* The connections that are allowed besides those of the searches. */
constexpr size_t SPARE_CONNECTIONS = 256;
/* A client may take this long to send a request, or to accept more of a reply. */
constexpr int IDLE_SECONDS = 120;

enum {
	FORBIDDEN = 403,
	MISDIRECTED = 421
}; /* libevent 2.1 has no names for these. */

struct server {
	struct access access;
	const struct bk_opt *own;
	size_t max_searches;
	struct bk_loop *loop;
	struct bk_http_server *http;
	struct searches *searches;
	bool is_stopping;
};

/* Every reply has these headers. */
static const char *const policy[][2] = {
    {"Content-Security-Policy",
	"default-src 'none'; script-src 'self'; style-src 'self'; "
	"img-src 'self'; connect-src 'self'; base-uri 'none'; "
	"form-action 'none'; frame-ancestors 'none'"},
    {"Cross-Origin-Opener-Policy", "same-origin"},
    {"Cross-Origin-Resource-Policy", "same-origin"},
    {"X-Content-Type-Options", "nosniff"}, {"Referrer-Policy", "no-referrer"},
    {"Cache-Control", "no-store"},
    {"X-Accel-Buffering", "no"}, /* nginx then passes each line on at once. */
};

static void
set_header(struct evhttp_request *req, const char *name, const char *value)
{
	struct evkeyvalq *headers = evhttp_request_get_output_headers(req);

	(void)evhttp_remove_header(headers, name);
	(void)evhttp_add_header(headers, name, value);
}

static const char *
header(struct evhttp_request *req, const char *name)
{
	return (
	    evhttp_find_header(evhttp_request_get_input_headers(req), name));
}

[[gnu::format(printf, 4, 5)]] static void
refuse(const struct server *s, struct evhttp_request *req, int code,
    const char *format, ...)
{
	struct evbuffer *body = evhttp_request_get_output_buffer(req);
	va_list ap;

	va_start(ap, format);
	(void)evbuffer_add_vprintf(body, format, ap);
	va_end(ap);
	(void)evbuffer_add(body, "\n", 1);
	set_header(req, "Content-Type", "text/plain; charset=utf-8");
	bk_http_reply(s->http, req, code);
}

static void
serve_file(const struct server *s, struct evhttp_request *req, const char *name)
{
	enum evhttp_cmd_type method = evhttp_request_get_command(req);
	struct bk_bytes content;
	const char *type = files_find(name, &content);

	if (type == nullptr) {
		refuse(s, req, HTTP_NOTFOUND, "bk-web has no such file.");
	} else if (method != EVHTTP_REQ_GET && method != EVHTTP_REQ_HEAD) {
		set_header(req, "Allow", "GET, HEAD");
		refuse(s, req, HTTP_BADMETHOD, "A file needs the method GET.");
	} else {
		xcheck(evbuffer_add_reference(evhttp_request_get_output_buffer(
						  req),
		    content.data, content.len, nullptr, nullptr));
		set_header(req, "Content-Type", type);
		bk_http_reply(s->http, req, HTTP_OK);
	}
}

static void
start_search(const struct server *s, struct evhttp_request *req,
    const struct command *command)
{
	struct evbuffer *input = evhttp_request_get_input_buffer(req);
	struct bk_bytes body = {evbuffer_pullup(input, -1),
	    evbuffer_get_length(input)};
	struct query q;
	enum query_result result = query_parse(&q, command, s->own, body);

	set_header(req, "Content-Type", "application/x-ndjson");
	if (result == QUERY_INVALID)
		refuse(s, req, HTTP_BADREQUEST, "%s", q.refusal);
	else if (searches_start(s->searches, &q, req) == -1)
		refuse(s, req, HTTP_SERVUNAVAIL,
		    "bk-web cannot start the search: %s.", strerror(errno));
	query_fini(&q);
}

static void
serve_query(const struct server *s, struct evhttp_request *req,
    const struct command *command)
{
	size_t size = evbuffer_get_length(evhttp_request_get_input_buffer(req));

	if (evhttp_request_get_command(req) != EVHTTP_REQ_POST) {
		set_header(req, "Allow", "POST");
		refuse(s, req, HTTP_BADMETHOD,
		    "A query needs the method POST.");
	} else if (!access_allows_token(&s->access, header(req, "Bk-Token"))) {
		refuse(s, req, FORBIDDEN,
		    "The token is missing or wrong; open the address that bk-web printed when it started.");
	} else if (size > QUERY_MAX_KIB << 10) {
		refuse(s, req, HTTP_ENTITYTOOLARGE,
		    "The query is larger than %zu KiB; shorten it, or select the logs with a pattern.",
		    QUERY_MAX_KIB);
	} else if (s->is_stopping) {
		refuse(s, req, HTTP_SERVUNAVAIL, "bk-web is stopping.");
	} else if (searches_count(s->searches) >= s->max_searches) {
		refuse(s, req, HTTP_SERVUNAVAIL,
		    "bk-web has reached its limit of %zu searches at once; try again, or raise --max-searches.",
		    s->max_searches);
	} else {
		start_search(s, req, command);
	}
}

static void
on_request(void *arg, struct evhttp_request *req)
{
	const struct server *s = arg;
	const char *path =
	    evhttp_uri_get_path(evhttp_request_get_evhttp_uri(req));
	const char *name = path == nullptr ? "" : path + (*path == '/');
	const struct command *command = query_command(name);

	for (size_t i = 0; i < sizeof(policy) / sizeof(*policy); i++)
		set_header(req, policy[i][0], policy[i][1]);
	if (!access_allows_host(header(req, "Host")))
		refuse(s, req, MISDIRECTED,
		    "bk-web serves only localhost and loopback addresses; a web server in front of it must send 'Host: localhost'.");
	else if (command != nullptr)
		serve_query(s, req, command);
	else
		serve_file(s, req, name);
}

static void
on_signal(void *arg, int)
{
	struct server *s = arg;

	s->is_stopping = true;
}

static int
serve(struct server *s)
{
	const struct bk_http_config config = {.fds = s->access.sockets.fds,
	    .nfds = s->access.sockets.n,
	    .body_max = BODY_MAX,
	    .idle_seconds = IDLE_SECONDS,
	    .handle = on_request,
	    .arg = s};
	int status = EX_OK;

	s->http = xnonnull(bk_http_server_new(s->loop, &config));
	if ((s->searches = searches_new(s->loop, s->http)) == nullptr) {
		bk_log(BK_LOG_ERROR, "out of memory");
		status = EX_OSERR;
	} else {
		bk_http_server_limit(s->http,
		    s->max_searches + SPARE_CONNECTIONS);
		bk_notify_ready(-1);
		if (!bk_loop_run_until(s->loop, &s->is_stopping, BK_FOREVER))
			status = EX_OSERR;
	}
	s->is_stopping = true;
	searches_free(s->searches);
	bk_http_server_free(s->http);
	return (status);
}

int
server_run(const char *address, size_t max_searches, const struct bk_opt *own)
{
	struct server s = {.own = own, .max_searches = max_searches};
	struct bk_signal *term = nullptr, *interrupt = nullptr;
	int status = EX_OSERR;

	(void)signal(SIGPIPE, SIG_IGN);
	/* The handlers exist before the address is printed, so any later signal ends bk-web cleanly. */
	if ((s.loop = bk_loop_new()) == nullptr ||
	    (term = bk_signal_new(s.loop, SIGTERM, on_signal, &s)) == nullptr ||
	    (interrupt = bk_signal_new(s.loop, SIGINT, on_signal, &s)) ==
		nullptr) {
		bk_log(BK_LOG_ERROR, "cannot create the event loop: %s",
		    strerror(errno));
	} else if ((status = access_open(&s.access, address)) == 0) {
		status = serve(&s);
		access_close(&s.access);
	}
	bk_signal_free(interrupt);
	bk_signal_free(term);
	bk_loop_free(s.loop);
	return (status);
}
