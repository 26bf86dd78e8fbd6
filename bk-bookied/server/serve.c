/*
 * serve.c - creates and stops the server, and passes storage events on to its
 * connections.
 */
#include "bk-bookied/server/serve.h"
#include "bk-bookied/server/client.h"

#include <stdlib.h>

/*
 * Retry all requests that wait for a name; any of them may be the one resolved.
 */
static void
name_known(void *arg)
{
	struct server *s = arg;
	struct client *c, *next;

	for (c = TAILQ_FIRST(&s->asking); c != NULL; c = next) {
		next = TAILQ_NEXT(c, waiting);
		(void)client_try_again(c);
	}
}

struct server *
server_new(struct bk_loop *loop, struct store *store,
    const struct server_config *config)
{
	struct server *s = calloc(1, sizeof(*s));

	if (s == NULL)
		return (NULL);
	s->store = store;
	s->max_owed = config->max_owed;
	s->guests = (struct bk_guests){
	    .loop = loop,
	    .trust = config->trust,
	    .envelope = &bk_bookie_envelope,
	    .config =
		{
		    .max_frame = BK_FRAME_MAX,
		    .out_high = CLIENT_OWED_MAX,
		    .frame_timeout = config->frame_timeout,
		    .write_timeout = config->write_timeout,
		},
	    .events = &client_events,
	    .serve = client_serve,
	    .arg = s,
	    .max = config->max_connections,
	};
	TAILQ_INIT(&s->all);
	TAILQ_INIT(&s->holding);
	TAILQ_INIT(&s->waiting);
	TAILQ_INIT(&s->asking);
	TAILQ_INIT(&s->gone);
	s->polls = longpolls_new(loop);
	s->names = ledger_names_new(config->tree, name_known, s);
	if (bk_guests_init(&s->guests) == -1 || s->polls == NULL ||
	    s->names == NULL) {
		server_free(s);
		return (NULL);
	}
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

void
server_free(struct server *s)
{
	if (s == NULL)
		return;
	free_all(&s->all);
	free_all(&s->gone);
	longpolls_free(s->polls);
	ledger_names_free(s->names);
	bk_guests_fini(&s->guests);
	free(s);
}

static void
reap(void *arg)
{
	struct server *s = arg;

	s->is_reaping = false;
	free_all(&s->gone);
}

void
server_bury(struct client *c)
{
	struct server *s = c->server;

	if (c->is_gone)
		return;
	c->is_gone = true;
	TAILQ_REMOVE(&s->all, c, all);
	TAILQ_INSERT_TAIL(&s->gone, c, all);
	if (!s->is_reaping && bk_loop_later(s->guests.loop, reap, s) == 0)
		s->is_reaping = true;
	bk_guests_left(&s->guests);
}

void
server_synced(struct server *s, uint64_t position)
{
	answers_release(s, position);
}

/* Retry deferred requests in arrival order until one is deferred again. */
void
server_room(struct server *s)
{
	struct client *c;

	while ((c = TAILQ_FIRST(&s->waiting)) != NULL)
		if (!client_try_again(c))
			break;
}

void
server_moved(struct server *s, int64_t ledger_id, bool fenced, bool gone)
{
	longpolls_moved(s->polls, ledger_id, fenced, gone);
}

void
server_stop(struct server *s, int64_t limit, void (*stopped)(void *arg),
    void *arg)
{
	struct client *c, *next;

	bk_guests_stop(&s->guests, limit, stopped, arg);
	for (c = TAILQ_FIRST(&s->all); c != NULL; c = next) {
		next = TAILQ_NEXT(c, all);
		client_end(c, NULL);
	}
}

struct bk_guests *
server_guests(struct server *s)
{
	return (&s->guests);
}

size_t
server_polls(const struct server *s)
{
	return (longpolls_count(s->polls));
}

int64_t
server_last_activity(const struct server *s)
{
	return (s->guests.active > s->times.came ? s->guests.active :
						   s->times.came);
}

const struct times *
server_times(const struct server *s)
{
	return (&s->times);
}

void
server_counts(const struct server *s, struct server_counts *counts)
{
	*counts = s->counts;
}
