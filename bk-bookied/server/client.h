/*
 * client.h - what the protocol side of the bookie keeps: the server and each
 * of its connections. serve.c makes and ends them; requests, answers and long
 * polls use them. Nothing else includes this.
 */
#ifndef BOOKIE_CLIENT_H
#define BOOKIE_CLIENT_H

#include "bk-bookied/server/answer.h"
#include "bk-bookied/server/ledger_name.h"
#include "bk-bookied/server/longpoll.h"
#include "bk-bookied/server/serve.h"
#include "bk-bookied/store/store.h"
#include "daemon/guest.h"

#include <bsd/sys/queue.h>

/* Why a connection is not read for now; bits. */
enum {
	PAUSED_OUTPUT = 1 << 0, /* its peer takes no answers */
	PAUSED_ROOM = 1 << 1,   /* a request was put back */
	PAUSED_READS = 1 << 2,  /* enough reads on their way */
	PAUSED_END = 1 << 3,    /* nothing more is wanted of it */
};

TAILQ_HEAD(client_list, client);

struct client {
	struct server *server;
	struct bk_guest guest;
	struct held held;        /* answers that wait for the journal */
	unsigned reading;        /* reads on their way; they keep the client */
	struct bk_buf put_back;  /* the request to be served again, */
	int64_t since;           /* and when it came */
	struct poll_list polls;  /* its long polls */
	size_t counted;          /* its bytes in server.owed */
	TAILQ_ENTRY(client) all; /* or among the gone */
	TAILQ_ENTRY(client) holding; /* while held is not empty */
	TAILQ_ENTRY(client) waiting; /* while put_back is not empty, */
	struct client_list *waits; /* in server.waiting or .asking; else NULL */
	bool is_holding;
	bool is_broken;    /* its output is cut short: nothing more */
	bool is_finishing; /* its last answers are on their way */
	bool is_gone;
};

struct server {
	struct store *store;
	struct bk_guests guests;
	struct client_list all;
	struct client_list holding;
	struct client_list waiting;
	struct client_list asking;
	struct client_list gone; /* to be freed at the end of this turn */
	size_t owed;             /* bytes of answers nobody has taken yet; */
	size_t max_owed;         /* reads are refused above */
	uint64_t synced;         /* journal position that is on disk */
	struct longpolls *polls;
	struct ledger_names *names;
	struct server_counts counts;
	struct times times;
	bool is_reaping; /* reap is due */
};

/* Bytes of answers above which a connection is not read. */
#define CLIENT_OWED_MAX (1024 * 1024)

/* What a connection tells its client, and how a server gets another one. */
extern const struct bk_conn_events client_events;
int client_serve(void *server, int fd);
/* End it at once, whatever it waits for. Its reads must be back. */
void client_free(struct client *c);
/* Serve the request that was put back; false: it waits on for the same. */
bool client_try_again(struct client *c);
/* The connection is over and nothing refers to the client any more: take it
 * off the lists and have it freed when the turn is over. */
void server_bury(struct client *c);

/* Answers were queued, sent or dropped: keep the bounds. */
void client_account(struct client *c);
/* So much is owed that nobody gets entries now. */
static inline bool
server_owes_much(const struct server *s)
{
	return (s->owed > s->max_owed);
}
/* An entry that came back late may be too much by now: it is ETOOMANY then. */
void client_bound(const struct client *c, struct store_entry *entry);
/* Whether an answer can still reach it. */
static inline bool
client_hears(const struct client *c)
{
	return (c->guest.conn != NULL && !c->is_broken);
}

/* Whether its peer may do that to a ledger: BK_OK, or what to answer; ECANCELED:
 * not known yet, see ledger_name(). */
enum bk_status client_may_by_name(struct client *c, enum bk_right right,
    int64_t ledger_id);
static inline enum bk_status
client_may(struct client *c, enum bk_right right, int64_t ledger_id)
{
	if (bk_guest_may(&c->guest, right, (struct bk_bytes){NULL, 0}))
		return (BK_OK);
	return (client_may_by_name(c, right, ledger_id));
}

/* Take no more requests; the connection ends once every answer already earned
 * has left. why, if not NULL, is what its peer did wrong. A client is freed at
 * the end of the turn at the earliest. */
void client_end(struct client *c, const char *why);
/* No further answer can be given, for a reason on this side: end at once. */
void client_break(struct client *c, const char *why);
/* A read went to the read thread, or came back from it. It keeps the client
 * until client_settle(), which follows the latter. */
void client_fetching(struct client *c);
void client_fetched(struct client *c);
/* Something the end of the client may have waited for is done. */
void client_settle(struct client *c);

#endif
