/*
 * http.c - queues the POST requests, splits one body at a time, and chooses the replies.
 *
 * A body is decompressed and checked when its turn begins. From then on it is stored completely,
 * even if its request times out. A body whose turn has not begun is dropped with its request.
 *
 * Requests time out only when the writer stores nothing. A limit on each request's duration
 * would make a sender repeat a large body forever if the link to the bookies is slow.
 */
#include "bk-add/listen/http.h"

#include "base/log/log.h"
#include "bk-add/listen/decoder.h"
#include "bk-add/listen/http_gunzip.h"
#include "bk-add/listen/sender_prefix.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <event2/http_struct.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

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
	struct http_server *server;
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

static void
reply(struct http *h, struct evhttp_request *req, int code, const char *text)
{
	if (code != HTTP_OK && code != HTTP_SERVUNAVAIL)
		bk_log(BK_LOG_WARNING,
		    "connection from %s: refusing an HTTP request: %s",
		    req->remote_host, text);
	http_server_reply(h->server, req, code, text);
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
	reply(h, p->req, code, text);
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

/* A missing header counts as empty. */
static bool
header_is(const struct evhttp_request *req, const char *name, const char *value)
{
	const char *found = evhttp_find_header(req->input_headers, name);

	return (strcasecmp(found != NULL ? found : "", value) == 0);
}

static bool
is_gzip(const struct evhttp_request *req)
{
	return (header_is(req, "Content-Encoding", "gzip") ||
	    header_is(req, "Content-Encoding", "x-gzip"));
}

static bool
has_known_encoding(const struct evhttp_request *req)
{
	return (header_is(req, "Content-Encoding", "") ||
	    header_is(req, "Content-Encoding", "identity") || is_gzip(req));
}

/* evhttp takes a body of unknown length for an empty one, which must not be confirmed. Without
 * either header, an empty body is legal from HTTP/1.1 on. */
static bool
has_known_length(const struct evhttp_request *req)
{
	struct bufferevent *bev = evhttp_connection_get_bufferevent(req->evcon);

	if (has_header(req, "Transfer-Encoding"))
		return (header_is(req, "Transfer-Encoding", "chunked"));
	return (has_header(req, "Content-Length") ||
	    (req->minor > 0 &&
		evbuffer_get_length(bufferevent_get_input(bev)) == 0));
}

static void
enqueue(struct http *h, struct evhttp_request *req)
{
	const struct sockaddr *from = evhttp_connection_get_addr(req->evcon);
	struct post *p = malloc(sizeof(*p));

	if (p == NULL) {
		reply(h, req, HTTP_SERVUNAVAIL, "out of memory");
		return;
	}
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
	bool is_health_check =
	    (req->type == EVHTTP_REQ_GET || req->type == EVHTTP_REQ_HEAD) &&
	    evbuffer_get_length(req->input_buffer) == 0;
	bool is_unavailable = h->is_stalled || h->is_stopping ||
	    (is_health_check && h->waiting->since != 0);

	if (has_header(req, "Origin"))
		reply(h, req, FORBIDDEN,
		    "it has an Origin header, so a web page may have sent it");
	else if (!is_health_check && req->type != EVHTTP_REQ_POST)
		reply(h, req, HTTP_BADMETHOD, "entries must be sent with POST");
	else if (!is_health_check && !has_known_length(req))
		reply(h, req, LENGTH_REQUIRED,
		    "the body must have a Content-Length or be chunked");
	else if (!has_known_encoding(req))
		reply(h, req, UNSUPPORTED_ENCODING,
		    "the only supported Content-Encoding is gzip");
	else if (is_unavailable)
		reply(h, req, HTTP_SERVUNAVAIL, UNAVAILABLE);
	else if (is_health_check)
		reply(h, req, HTTP_OK, "ready");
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

	if (is_gzip(p->req))
		status = http_gunzip(in, h->body, HTTP_BODY_MAX);
	else
		status =
		    evbuffer_add_buffer(h->body, in) == 0 ? BK_OK : BK_ENOMEM;
	if (status == BK_OK)
		return (true);
	(void)evbuffer_drain(h->body, evbuffer_get_length(h->body));
	if (status == BK_ETOOBIG)
		finish(h, p, HTTP_ENTITYTOOLARGE,
		    "the decompressed body exceeds 32 MiB");
	else if (status == BK_EPROTO)
		finish(h, p, HTTP_BADREQUEST,
		    "the gzip data is corrupt or truncated");
	else
		finish(h, p, HTTP_SERVUNAVAIL, "out of memory");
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
	h->decoder = (struct decoder){.spec = &o->feed.input.framing,
	    .sender = h->name,
	    .framing = o->input->framing,
	    .has_delimiter = o->input->has_delimiter,
	    .has_checked_tls = true};
	if (h->decoder.framing == FRAMING_AUTO && !has_only_frames(h->body))
		h->decoder.framing = FRAMING_LINES;
	return (true);
}

/* Give the decoder more of the body, or its end. Return -1 if out of memory. */
static int
feed_decoder(struct http *h)
{
	int n = evbuffer_remove(h->body, h->scratch, sizeof(h->scratch));

	if (n > 0)
		return (decoder_put(&h->decoder,
		    (struct bk_bytes){h->scratch, (size_t)n}));
	h->is_flushed = true;
	decoder_flush(&h->decoder);
	return (n);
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
		if (feed_decoder(h) == -1)
			return (BK_ENOMEM);
	if (status != BK_ENOENTRY)
		return (status);
	h->is_in_turn = false;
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

struct bk_bytes
http_prefix(const struct http *h)
{
	return ((struct bk_bytes){h->prefix, h->prefix_len});
}

/* The functions below start and end the input. */

struct http *
http_new(struct bk_loop *loop, const struct waiting *waiting,
    const struct endpoints *e, struct bk_wake *wake)
{
	struct http *h = calloc(1, sizeof(*h));

	if (h == NULL)
		return (NULL);
	h->waiting = waiting;
	h->wake = wake;
	STAILQ_INIT(&h->posts);
	if ((h->body = evbuffer_new()) != NULL &&
	    (h->timeout = bk_timer_new(loop, stall, h)) != NULL &&
	    (h->server = http_server_new(loop, e, on_request, h)) != NULL)
		return (h);
	http_free(h);
	return (NULL);
}

struct http_server *
http_server_of(const struct http *h)
{
	return (h->server);
}

void
http_stop(struct http *h)
{
	h->is_stopping = true;
	http_server_stop(h->server);
}

void
http_free(struct http *h)
{
	if (h == NULL)
		return;
	stall(h);
	http_server_free(h->server);
	decoder_fini(&h->decoder);
	bk_timer_free(h->timeout);
	if (h->body != NULL)
		evbuffer_free(h->body);
	free(h);
}
