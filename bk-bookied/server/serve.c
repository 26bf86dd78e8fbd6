/*
 * serve.c - creates and stops the server, and passes storage events on to its
 * connections.
 */
#include "bk-bookied/server/serve.h"
#include "bk-bookied/server/client.h"

#include "base/xalloc.h"

#include <stdlib.h>

/* A lookup of the named log to which a ledger belongs has completed. Retry
 * every request that waits for such a lookup, because the callback does not say
 * which ledger it was. */
static void
name_known(void *arg)
{
	struct server *s = arg;
	struct client *c, *next;

	for (c = TAILQ_FIRST(&s->awaiting_name); c != NULL; c = next) {
		next = TAILQ_NEXT(c, waiting);
		(void)client_retry_deferred(c);
	}
}

struct server *
server_new(struct bk_loop *loop, struct store *store,
    const struct server_config *config)
{
	struct server *s = xcalloc(1, sizeof(*s));

	s->store = store;
	s->describe = config->describe;
	s->describe_arg = config->arg;
	s->max_queued_bytes = config->max_queued_bytes;
	s->max_frame =
	    config->max_frame > 0 ? config->max_frame : BK_FRAME_DEFAULT;
	s->connections = (struct bk_conn_set){
	    .loop = loop,
	    .trust = config->trust,
	    .envelope = &bk_bookie_envelope,
	    .config =
		{
		    .max_frame = s->max_frame + BK_FRAME_SLACK,
		    .out_high = CLIENT_QUEUED_MAX,
		    .frame_timeout = config->frame_timeout,
		    .write_timeout = config->write_timeout,
		},
	    .events = &client_events,
	    .serve = client_serve,
	    .arg = s,
	    .max = config->max_connections,
	};
	TAILQ_INIT(&s->all);
	TAILQ_INIT(&s->with_pending);
	TAILQ_INIT(&s->waiting);
	TAILQ_INIT(&s->awaiting_name);
	TAILQ_INIT(&s->closed);
	s->sweep = xnonnull(bk_timer_new(loop, overload_sweep, s));
	s->resume = xnonnull(bk_timer_new(loop, client_resume_readers, s));
	s->polls = longpolls_new(loop);
	s->names =
	    ledger_names_new(config->tree, config->bookie_id, name_known, s);
	xcheck(bk_conn_set_init(&s->connections));
	return (s);
}

static void
free_all(struct client_list *list)
{
	struct client *c;

	while ((c = TAILQ_FIRST(list)) != NULL) {
		TAILQ_REMOVE(list, c, all);
		client_free(c);
	}
}

static void
free_closed(void *arg)
{
	struct server *s = arg;

	s->free_scheduled = false;
	free_all(&s->closed);
}

void
server_free(struct server *s)
{
	if (s == NULL)
		return;
	bk_loop_later_cancel(s->connections.loop, free_closed, s);
	free_all(&s->all);
	free_all(&s->closed);
	bk_timer_free(s->sweep);
	bk_timer_free(s->resume);
	longpolls_free(s->polls);
	ledger_names_free(s->names);
	bk_conn_set_fini(&s->connections);
	free(s);
}

void
server_schedule_free(struct client *c)
{
	struct server *s = c->server;

	if (c->is_closed)
		return;
	c->is_closed = true;
	TAILQ_REMOVE(&s->all, c, all);
	TAILQ_INSERT_TAIL(&s->closed, c, all);
	if (!s->free_scheduled) {
		xcheck(bk_loop_later(s->connections.loop, free_closed, s));
		s->free_scheduled = true;
	}
	bk_conn_set_remove(&s->connections);
}

/* Retry deferred requests in arrival order until one is deferred again. */
void
server_capacity(struct server *s)
{
	struct client *c;

	while ((c = TAILQ_FIRST(&s->waiting)) != NULL)
		if (!client_retry_deferred(c))
			break;
}

void
server_ledger_changed(struct server *s, int64_t ledger_id, bool fenced,
    bool deleted)
{
	longpolls_ledger_changed(s->polls, ledger_id, fenced, deleted);
}

void
server_stop(struct server *s, int64_t limit, void (*stopped)(void *arg),
    void *arg)
{
	struct client *c, *next;

	bk_conn_set_stop(&s->connections, limit, stopped, arg);
	for (c = TAILQ_FIRST(&s->all); c != NULL; c = next) {
		next = TAILQ_NEXT(c, all);
		client_end(c, NULL);
	}
}

struct bk_conn_set *
server_connections(struct server *s)
{
	return (&s->connections);
}

size_t
server_polls(const struct server *s)
{
	return (longpolls_count(s->polls));
}

int64_t
server_last_activity(const struct server *s)
{
	return (s->connections.active > s->latency.arrival ?
		s->connections.active :
		s->latency.arrival);
}

const struct latency *
server_latency(const struct server *s)
{
	return (&s->latency);
}

void
server_counts(const struct server *s, struct server_counts *counts)
{
	*counts = s->counts;
}
