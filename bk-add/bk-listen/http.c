/*
 * http.c - queues the POST requests, splits one body at a time, and chooses the replies.
 *
 * A body is decompressed and checked when its turn begins. From then on it is stored completely,
 * even if its request times out. A body whose turn has not begun is dropped with its request.
 *
 * Requests time out only when the writer stores nothing. A limit on each request's duration
 * would make a sender repeat a large body forever if the link to the bookies is slow.
 */
#include "bk-add/bk-listen/http.h"

#include "base/xalloc.h"
#include "bk-add/bk-listen/decoder.h"
#include "bk-add/bk-listen/http_content.h"
#include "bk-add/bk-listen/http_gunzip.h"
#include "bk-add/bk-listen/http_report.h"
#include "bk-add/bk-listen/sender_prefix.h"

#include <assert.h>
#include <event2/buffer.h>
#include <event2/http_struct.h>
#include <event2/keyvalq_struct.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

/* The limit on a body, before and after decompression. */
#define BODY_MAX ((size_t)32 << 20)
#define IDLE_SECONDS 60
#define STALL_TIMEOUT (20 * BK_SECOND)
#define UNAVAILABLE "the log is not writable now; try again"

/* libevent has no names for these. */
enum { FORBIDDEN = 403, LENGTH_REQUIRED = 411, UNSUPPORTED_ENCODING = 415 };

struct post {
	STAILQ_ENTRY(post) link;
	struct evhttp_request *req;
	union sender_address from;
	/* The number of stored entries that allows the reply. */
	uint64_t due;
};

struct http {
	const struct waiting *waiting;
	struct bk_http_server *server;
	struct bk_wake *wake;
	struct bk_timer *timeout;  /* This runs while there are posts. */
	STAILQ_HEAD(, post) posts; /* In the order of their turns. */
	struct post *next; /* The first post whose turn has not begun. */
	uint64_t stored;
	/* True from a timeout until the writer progresses. */
	bool is_stalled;
	bool is_stopping;

	/* These describe the current turn. */
	bool is_in_turn;
	struct post *current;  /* NULL once it has its reply. */
	struct evbuffer *body; /* The part that is not decoded yet. */
	bool is_flushed;
	struct decoder decoder;
	char name[INET6_ADDRSTRLEN];
	uint8_t prefix[SENDER_PREFIX_MAX], prefix_len;
	uint8_t scratch[DECODER_INPUT_MAX];
};

/* The functions below reply. */

static bool
is_health_check(const struct evhttp_request *req)
{
	unsigned methods =
	    EVHTTP_REQ_GET | EVHTTP_REQ_HEAD | EVHTTP_REQ_OPTIONS;

	return ((req->type & methods) != 0 &&
	    evbuffer_get_length(req->input_buffer) == 0);
}

static bool
has_query(const struct evhttp_request *req)
{
	const char *query = evhttp_uri_get_query(req->uri_elems);

	return (query != NULL && *query != '\0');
}

void
http_reply(struct bk_http_server *s, struct evhttp_request *req, int code,
    const char *text)
{
	/* A health check that gets 503 has worked as intended, so it is not a refusal. */
	bool is_failed_check = code == HTTP_SERVUNAVAIL && is_health_check(req);

	if (code != HTTP_OK && !is_failed_check)
		http_report_refusal(req->remote_host, code, text);
	if (code == HTTP_BADMETHOD)
		(void)evhttp_add_header(req->output_headers, "Allow",
		    "GET, HEAD, OPTIONS, POST");
	(void)evbuffer_add_printf(req->output_buffer, "%s\n", text);
	bk_http_reply(s, req, code);
}

static void
finish(struct http *h, struct post *p, int code, const char *text)
{
	if (p == h->next)
		h->next = STAILQ_NEXT(p, link);
	STAILQ_REMOVE(&h->posts, p, post, link);
	if (p == h->current)
		h->current = NULL;
	if (STAILQ_EMPTY(&h->posts))
		bk_timer_stop(h->timeout);
	http_reply(h->server, p->req, code, text);
	free(p);
}

static void
confirm_due(struct http *h)
{
	struct post *p;

	while ((p = STAILQ_FIRST(&h->posts)) != NULL && p->due <= h->stored)
		finish(h, p, HTTP_OK, "stored");
}

void
http_confirm(struct http *h, uint64_t stored)
{
	assert(stored >= h->stored);
	h->stored = stored;
	h->is_stalled = false;
	confirm_due(h);
	if (!STAILQ_EMPTY(&h->posts))
		bk_timer_set(h->timeout, STALL_TIMEOUT);
}

static void
stall(void *arg)
{
	struct http *h = arg;

	h->is_stalled = true;
	while (!STAILQ_EMPTY(&h->posts))
		finish(h, STAILQ_FIRST(&h->posts), HTTP_SERVUNAVAIL,
		    UNAVAILABLE);
}

/* The functions below check and queue the requests. */

static bool
has_header(const struct evhttp_request *req, const char *name)
{
	return (evhttp_find_header(req->input_headers, name) != NULL);
}

/* Count the items that equal `item`, or all if it is NULL, in all headers called
 * `name`. */
static size_t
count_items(const struct evhttp_request *req, const char *name,
    const char *item)
{
	const struct evkeyval *h;
	size_t count = 0, len;

	TAILQ_FOREACH(h, req->input_headers, next) {
		if (strcasecmp(h->key, name) != 0)
			continue;
		for (const char *p = h->value; *p != '\0'; p += MAX(len, 1)) {
			len = strcspn(p, ", \t");
			if (item == NULL)
				count += len > 0;
			else
				count += len == strlen(item) &&
				    strncasecmp(p, item, len) == 0;
		}
	}
	return (count);
}

static bool
is_gzip(const struct evhttp_request *req)
{
	return (count_items(req, "Content-Encoding", "gzip") > 0 ||
	    count_items(req, "Content-Encoding", "x-gzip") > 0);
}

static bool
has_known_encoding(const struct evhttp_request *req)
{
	return (count_items(req, "Content-Encoding", NULL) ==
	    count_items(req, "Content-Encoding", "identity") + is_gzip(req));
}

/* evhttp takes a body of unknown length for an empty one, which must not be confirmed. */
static bool
has_known_length(const struct evhttp_request *req)
{
	if (has_header(req, "Transfer-Encoding"))
		return (req->chunked &&
		    count_items(req, "Transfer-Encoding", NULL) == 1);
	return (has_header(req, "Content-Length"));
}

static void
enqueue(struct http *h, struct evhttp_request *req)
{
	const struct sockaddr *from = evhttp_connection_get_addr(req->evcon);
	struct post *p = xmalloc(sizeof(*p));

	*p = (struct post){.req = req, .due = UINT64_MAX};
	memcpy(&p->from, from,
	    from->sa_family == AF_INET6 ? sizeof(p->from.v6) :
					  sizeof(p->from.v4));
	if (STAILQ_EMPTY(&h->posts))
		bk_timer_set(h->timeout, STALL_TIMEOUT);
	STAILQ_INSERT_TAIL(&h->posts, p, link);
	if (h->next == NULL)
		h->next = p;
	bk_wake_up(h->wake);
}

static void
on_request(void *arg, struct evhttp_request *req)
{
	struct http *h = arg;
	bool is_check = is_health_check(req);
	bool is_unavailable = h->is_stalled || h->is_stopping ||
	    (is_check && h->waiting->since != 0);
	bool is_empty_post = req->type == EVHTTP_REQ_POST &&
	    evbuffer_get_length(req->input_buffer) == 0;

	if (is_check && has_query(req))
		http_warn(req->remote_host,
		    "nothing is stored from the query of a GET; set the sender's method to POST, with lines in the body");
	if (is_empty_post && has_query(req))
		http_warn(req->remote_host,
		    "nothing is stored from the query of an empty POST; make the sender put lines in the body");
	if (has_header(req, "Origin"))
		http_reply(h->server, req, FORBIDDEN,
		    "it has an Origin header, so a web page may have sent it");
	else if (!is_check && req->type != EVHTTP_REQ_POST)
		http_reply(h->server, req, HTTP_BADMETHOD,
		    "entries must be sent with POST");
	else if (!is_check && !has_known_length(req))
		http_reply(h->server, req, LENGTH_REQUIRED,
		    "the body must have a Content-Length or be chunked");
	else if (!has_known_encoding(req))
		http_reply(h->server, req, UNSUPPORTED_ENCODING,
		    "the only supported Content-Encoding is gzip");
	else if (is_unavailable)
		http_reply(h->server, req, HTTP_SERVUNAVAIL, UNAVAILABLE);
	else if (is_check)
		http_reply(h->server, req, HTTP_OK, "ready");
	else
		enqueue(h, req);
}

/* The functions below split one body at a time. */

/* Move the body to h->body, or else reply and return false. */
static bool
take_body(struct http *h, struct post *p)
{
	struct evbuffer *in = p->req->input_buffer;
	enum bk_status status;

	if (!is_gzip(p->req)) {
		xcheck(evbuffer_add_buffer(h->body, in));
		return (true);
	}
	status = http_gunzip(in, h->body, BODY_MAX);
	if (status == BK_OK)
		return (true);
	(void)evbuffer_drain(h->body, evbuffer_get_length(h->body));
	if (status == BK_ETOOBIG)
		finish(h, p, HTTP_ENTITYTOOLARGE,
		    "the decompressed body exceeds 32 MiB");
	else
		finish(h, p, HTTP_BADREQUEST,
		    "the gzip data is corrupt or truncated");
	return (false);
}

/* Return whether the whole body consists of counted frames. Any line may begin a body, so a
 * line such as "200 <main> done" must not decide alone. */
static bool
has_only_frames(struct evbuffer *body)
{
	size_t left = evbuffer_get_length(body), size = 0;
	struct evbuffer_ptr at;
	uint8_t start[16];

	(void)evbuffer_ptr_set(body, &at, 0, EVBUFFER_PTR_SET);
	for (; left > 0; left -= size) {
		struct bk_bytes header = {start, MIN(left, sizeof(start))};

		(void)evbuffer_ptr_set(body, &at, size, EVBUFFER_PTR_ADD);
		(void)evbuffer_copyout_from(body, &at, start, header.len);
		if ((size = decoder_frame_size(header)) == 0 || size > left)
			return (false);
	}
	return (true);
}

static void
check_content(struct http *h, const struct evhttp_request *req)
{
	ev_ssize_t n =
	    evbuffer_copyout(h->body, h->scratch, sizeof(h->scratch));
	struct http_content content =
	    {.type = evhttp_find_header(req->input_headers, "Content-Type"),
		.start = {h->scratch, (size_t)n},
		.is_whole = (size_t)n == evbuffer_get_length(h->body),
		.joins_lines =
		    h->decoder.spec->multiline || h->decoder.has_delimiter};
	const char *warning = n > 0 ? http_content_warning(&content) : NULL;

	if (warning != NULL)
		http_warn(h->name, warning);
}

static bool
begin_turn(struct http *h)
{
	const struct options *o = h->waiting->o;
	struct post *p = h->next;

	if (p == NULL)
		return (false);
	h->next = STAILQ_NEXT(p, link);
	if (!take_body(h, p))
		return (false);
	h->current = p;
	h->is_in_turn = true;
	h->is_flushed = false;
	(void)snprintf(h->name, sizeof(h->name), "%s", p->req->remote_host);
	h->prefix_len = sender_prefix(&p->from, h->prefix);
	h->decoder = (struct decoder){.o = o,
	    .spec = &o->feed.input.framing,
	    .sender = h->name,
	    .prefix_len = h->prefix_len,
	    .framing = o->listen->framing,
	    .has_delimiter = o->listen->has_delimiter,
	    .has_checked_tls = true};
	if (h->decoder.framing == FRAMING_AUTO && !has_only_frames(h->body))
		h->decoder.framing = FRAMING_LINES;
	if (h->decoder.framing == FRAMING_LINES)
		check_content(h, p->req);
	return (true);
}

/* Give the decoder more of the body, or its end. */
static void
feed_decoder(struct http *h)
{
	int n = evbuffer_remove(h->body, h->scratch, sizeof(h->scratch));

	if (n > 0) {
		decoder_put(&h->decoder,
		    (struct bk_bytes){h->scratch, (size_t)n});
		return;
	}
	h->is_flushed = true;
	decoder_flush(&h->decoder, h->decoder.framing != FRAMING_OCTETS);
}

enum bk_status
http_next(struct http *h, uint64_t taken, struct bk_input_item *item)
{
	enum bk_status status;

	/* A writer that has no entries cannot show its progress by storing one. */
	if (taken == h->stored)
		h->is_stalled = false;
	if (!h->is_in_turn && !begin_turn(h))
		return (BK_ENOENTRY);
	while ((status = decoder_next(&h->decoder, item)) == BK_ENOENTRY &&
	    !h->is_flushed)
		feed_decoder(h);
	if (status != BK_ENOENTRY)
		return (status);
	h->is_in_turn = false;
	assert(evbuffer_get_length(h->body) == 0 && taken >= h->stored);
	if (h->current != NULL)
		h->current->due = taken;
	confirm_due(h);
	return (BK_ENOENTRY);
}

bool
http_is_ready(const struct http *h)
{
	return (h->next != NULL);
}

bool
http_awaits_confirmation(const struct http *h)
{
	return (!STAILQ_EMPTY(&h->posts));
}

struct bk_bytes
http_prefix(const struct http *h)
{
	return ((struct bk_bytes){h->prefix, h->prefix_len});
}

/* The functions below start and end the input. */

struct bk_http_server *
http_listen(struct bk_loop *loop, const struct endpoints *e,
    void (*handle)(void *arg, struct evhttp_request *req), void *arg)
{
	/* libevent writes without MSG_NOSIGNAL, and SIGPIPE would stop the run. */
	if (e->nhttp > 0)
		(void)signal(SIGPIPE, SIG_IGN);
	return (xnonnull(bk_http_server_new(loop,
	    &(struct bk_http_config){.fds = e->http,
		.nfds = e->nhttp,
		.body_max = BODY_MAX,
		.idle_seconds = IDLE_SECONDS,
		.handle = handle,
		.arg = arg,
		.failed = http_report_failure})));
}

struct http *
http_new(struct bk_loop *loop, const struct waiting *waiting,
    const struct endpoints *e, struct bk_wake *wake)
{
	struct http *h = xcalloc(1, sizeof(*h));

	h->waiting = waiting;
	h->wake = wake;
	STAILQ_INIT(&h->posts);
	h->body = xnonnull(evbuffer_new());
	h->timeout = xnonnull(bk_timer_new(loop, stall, h));
	h->server = http_listen(loop, e, on_request, h);
	return (h);
}

struct bk_http_server *
http_server_of(const struct http *h)
{
	return (h->server);
}

void
http_stop(struct http *h)
{
	h->is_stopping = true;
	bk_http_server_stop(h->server);
}

void
http_free(struct http *h)
{
	if (h == NULL)
		return;
	stall(h);
	bk_http_server_free(h->server);
	decoder_fini(&h->decoder);
	bk_timer_free(h->timeout);
	if (h->body != NULL)
		evbuffer_free(h->body);
	free(h);
}
