/*
 * hub_impl.h - how the files of the client of hubs see each other.
 *
 * A request is a call. It waits in a route: what has one owner and keeps one
 * order, which is a shard, with Java's hubs a topic. Routes lead to links, one
 * for each hub.
 */
#ifndef BK_HUB_IMPL_H
#define BK_HUB_IMPL_H

#include "client/hub/hub.h"
#include "client/hub/hub_table.h"
#include "loop/conn/secure.h"

#include <bsd/sys/queue.h>

struct bk_conn;
struct bk_dial;
struct bk_hub_link;
struct bk_hub_route;

#define BK_HUB_WINDOW 16384 /* messages without an answer, at most */
#define BK_HUB_ASKED 16384  /* subscriptions asked for without an answer */
#define BK_HUB_LEVELS 8     /* of pauses: 10 ms, doubled each time, to 1 s */

TAILQ_HEAD(bk_hub_calls, bk_hub_call);
TAILQ_HEAD(bk_hub_subs, bk_hub_sub);
TAILQ_HEAD(bk_hub_turn, bk_hub_sub);
TAILQ_HEAD(bk_hub_routes, bk_hub_route);
TAILQ_HEAD(bk_hub_links, bk_hub_link);

enum bk_hub_kind {
	BK_CALL_NONE, /* not in use */
	BK_CALL_PUBLISH,
	BK_CALL_SUBSCRIBE, /* in no route: its subscription is */
	BK_CALL_OWNERS,    /* in no route: our own question */
	BK_CALL_OTHER,
};

struct bk_hub_call {
	uint64_t txn; /* names it for good */
	enum bk_hub_kind kind;
	bool tried;            /* it may have been done without an answer */
	enum bk_status status; /* when it failed and waits to be told */
	struct bk_hub_route *route;
	struct bk_hub_link *link; /* sent on it and not answered, or NULL */
	TAILQ_ENTRY(bk_hub_call) next;
	struct bk_buf content; /* topic; body or subscriber; header */
	size_t topic_len;
	size_t body_len;
	union {
		struct {
			void *tag;
			uint64_t hash;   /* of the topic, by the region's key */
			uint64_t number; /* 0: a Java hub's */
		} publish;
		struct bk_hub_sub *sub;
		struct {
			bk_hub_done_cb *cb; /* NULL: nobody wants to know */
			void *arg;
			struct bk_hub_request *request; /* without names */
		} other;
	};
};

enum bk_sub_state {
	BK_SUB_WANTED, /* in wanted: to be subscribed */
	BK_SUB_ASKED,  /* in served, as all that follow; with a call */
	BK_SUB_SERVED,
	BK_SUB_BUSY, /* another connection has it: to be tried again */
	BK_SUB_CUT,  /* attached, but the hub was asked to pause delivery */
	BK_SUB_OVER, /* in neither */
};

struct bk_hub_sub {
	struct bk_hub *hub;
	struct bk_hub_route *route;
	TAILQ_ENTRY(bk_hub_sub) next;
	TAILQ_ENTRY(bk_hub_sub) of_turn;
	struct bk_hub_call *call; /* SUBSCRIBE or CLOSE, or NULL */
	union {
		const struct bk_hub_sub_events *events;
		bk_hub_done_cb *closed; /* once it was closed */
	};
	void *arg;
	struct bk_buf *kept; /* frames that came while it paused, or NULL */
	uint64_t seen;       /* last message given or kept */
	uint64_t reported;   /* last id of the last gap that was reported */
	uint64_t consumed;
	uint64_t seek_to;
	uint8_t state; /* enum bk_sub_state */
	uint8_t mode, seek, flags;
	uint8_t subscriber_len;
	uint16_t topic_len;
	uint32_t prefs_len;
	uint32_t busy_tries;
	bool force : 1;
	bool asked : 1; /* ever */
	bool ready : 1; /* told */
	bool paused : 1;
	bool in_turn : 1;
	bool lost : 1;     /* the hub may have lost the subscription */
	bool unsaid : 1;   /* CONSUME is to be sent */
	bool resumed : 1;  /* what was kept is to be given */
	uint8_t content[]; /* topic, subscriber, encoded preferences */
};

struct bk_hub_route {
	struct bk_hub *hub;
	struct bk_hub_link *link; /* to the owner; NULL: not known */
	LIST_ENTRY(bk_hub_route) of_link;
	struct bk_hub_calls calls;  /* not answered, in order */
	struct bk_hub_call *unsent; /* the first that was not sent, or NULL */
	unsigned inflight;          /* calls sent */
	enum { BK_ROUTE_FLOWS, BK_ROUTE_DRAINS, BK_ROUTE_PAUSES } state;
	uint8_t level; /* of the next pause */
	int64_t since; /* when it last went on, or got something to do */
	struct bk_hub_subs wanted;
	struct bk_hub_subs served;
	TAILQ_ENTRY(bk_hub_route) waits;
	struct bk_hub_routes *queue; /* in which it waits, or NULL */
	int64_t due;                 /* when paused */
	/* Of one topic, with a Java hub. */
	unsigned redirects;         /* in a row */
	struct bk_hub_link *target; /* of the last one, to be followed */
	struct bk_hub_link *tried;  /* who said it */
	size_t topic_len;
	uint8_t topic[];
};

struct bk_hub_link {
	struct bk_hub *hub;
	TAILQ_ENTRY(bk_hub_link) next;
	char *address;
	char *alias; /* another address of the same hub, or NULL */
	enum { BK_LINK_IS_DOWN, BK_LINK_IS_DIALING, BK_LINK_IS_UP } state;
	bool wanted;   /* to be connected when it is due */
	int64_t since; /* when it came up */
	bool answered; /* since then */
	bool forbids;  /* something, and it was told */
	struct bk_dial *dial;
	struct bk_conn *conn;
	struct bk_security security;
	unsigned failures;            /* in a row */
	int64_t due;                  /* not to be tried before */
	struct bk_hub_call *question; /* who owns what, or NULL */
	LIST_HEAD(, bk_hub_route) routes;
	struct bk_hub_route *own; /* requests to this very hub, or NULL */
};

enum bk_hub_region {
	BK_REGION_UNKNOWN,
	BK_REGION_OURS, /* a route is a shard */
	BK_REGION_JAVA, /* a route is a topic */
};

struct bk_hub {
	struct bk_loop *loop;
	struct bk_trust *trust;
	struct bk_hub_events events;
	void *arg;
	int64_t patience;
	size_t window_messages, window_bytes;

	/* Calls. */
	struct bk_hub_call **chunks;
	size_t nchunks;
	struct bk_hub_calls unused;
	struct bk_hub_calls failed; /* to be told at the end of the turn */
	bool told_later;

	/* Publishing. */
	size_t pending, pending_bytes;
	bool starved; /* room() is wanted */
	uint64_t producer;
	struct bk_hub_table numbers;   /* by topic: see hub_publish.c */
	struct bk_hub_request publish; /* what all have in common */

	/* Subscriptions. */
	uint8_t key[BK_HUB_KEY]; /* of this table and topics, random */
	uint32_t id; /* identifies this client across connections; not 0 */
	struct bk_hub_table subs;
	unsigned asked;          /* without an answer */
	unsigned nbusy;          /* in state BUSY */
	int64_t busy_due;        /* when these are tried again */
	struct bk_hub_turn turn; /* to be seen to when the turn ends */
	size_t nturn;
	bool turn_asked;
	struct bk_hub_sub *giving; /* to whom, unless it was freed meanwhile */
	size_t kept;               /* bytes, of all who paused */
	struct bk_hub_request consume;
	struct bk_buf scratch;

	/* Hubs and owners. */
	struct bk_hub_links links;
	int64_t any_due; /* when one more hub may be tried */
	enum bk_hub_region region;
	uint8_t region_key[BK_HUB_KEY];
	uint32_t nshards;
	struct bk_hub_route **shards;
	struct bk_hub_table topics; /* routes, with Java's hubs */
	struct bk_hub_route *start; /* until the region is known */
	struct bk_hub_route *any;   /* for any hub */
	uint64_t version;           /* of the map of owners */
	unsigned older;             /* maps in a row that were older */
	bool owners_soon;           /* they will be asked for */
	int64_t owners_sent;
	int64_t owners_due; /* when to ask next, or BK_FOREVER */
	uint8_t owners_level;

	/* Time. */
	struct bk_timer *timer;
	int64_t timer_due;
	int64_t tick_due; /* once a second while somebody waits */
	struct bk_hub_routes paused[BK_HUB_LEVELS];
	struct bk_hub_routes crowded; /* too many subscriptions asked for */
	bool troubled;
	int64_t needed; /* when need() was last called */
	char why[400];  /* the last thing that went wrong */
	bool explained; /* a hub has named the cause of the current trouble */
	bool refused;   /* that was a hub that does not know us, or we it */
};

/* hub.c */
/* How long to wait before trying again, for the level-th time. */
int64_t bk_hub_pause(unsigned level);
/* Look at everything that is due, at this time or before. */
void bk_hub_wake(struct bk_hub *h, int64_t due);
/* Somebody waits: look at it once a second. */
void bk_hub_tick_start(struct bk_hub *h, int64_t now);
/* Remember what went wrong, for people. */
void bk_hub_blame(struct bk_hub *h, const struct bk_hub_link *link,
    const char *what);
/* The same, of a hub that does not permit what was asked; and tell it. */
void bk_hub_forbidden(struct bk_hub_link *link,
    const struct bk_hub_response *r);
void bk_hub_blame_answer(struct bk_hub_link *link,
    const struct bk_hub_response *r);

/* hub_call.c */
struct bk_hub_call *bk_hub_call_take(struct bk_hub *h, enum bk_hub_kind kind);
void bk_hub_call_give(struct bk_hub *h, struct bk_hub_call *c);
void bk_hub_calls_fini(struct bk_hub *h);
struct bk_bytes bk_hub_call_topic(const struct bk_hub_call *c);
/* Out of its route, if any, and told of at the end of the turn. */
void bk_hub_call_fail(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status);
/* Encode it into the link's output; 0, or -1 when out of memory. */
int bk_hub_call_send(struct bk_hub_call *c, struct bk_hub_link *link);
void bk_hub_answer(struct bk_hub_link *link, const struct bk_hub_response *r);
/* What a code says if it is final; false: to be sent again. */
bool bk_hub_is_final(const struct bk_hub_response *r, enum bk_status *status);

/* hub_publish.c */
int bk_hub_publish_send(struct bk_hub_call *c, struct bk_buf *out);
/* Number a message whose route is known; 0, or -1 when out of memory. */
int bk_hub_publish_number(struct bk_hub *h, struct bk_hub_call *c,
    uint64_t hash);
/* Begin to count anew, as another producer. */
void bk_hub_publish_anew(struct bk_hub *h);
/* It is answered, or given up, and in no route any more. */
void bk_hub_published(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status, uint64_t id);
/* Tell that there is room, if somebody waits for it. */
void bk_hub_publish_room(struct bk_hub *h);

/* hub_ask.c */
int bk_hub_other_send(struct bk_hub_call *c, struct bk_buf *out);
void bk_hub_other_done(struct bk_hub *h, struct bk_hub_call *c,
    enum bk_status status, const struct bk_hub_response *answer);
/* Send a request to the owner of its topic; NULL when out of memory. */
struct bk_hub_call *bk_hub_request_topic(struct bk_hub *h,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg);

/* hub_route.c */
struct bk_hub_route *bk_hub_route_new(struct bk_hub *h, struct bk_bytes topic);
void bk_hub_route_free(struct bk_hub_route *r);
/* Whether somebody waits for an answer. */
bool bk_hub_route_waits(const struct bk_hub_route *r);
/* Somebody will: to be called before he is put in. */
void bk_hub_route_busy(struct bk_hub_route *r);
/* Put a call behind the others, and send what can be sent. */
void bk_hub_route_add(struct bk_hub_route *r, struct bk_hub_call *c);
void bk_hub_route_push(struct bk_hub_route *r);
/* Its call has a final answer, or will have none: it leaves. */
void bk_hub_route_remove(struct bk_hub_call *c);
/* Somebody got a final answer. */
void bk_hub_route_went_on(struct bk_hub_route *r);
/* Its call, or a subscription (NULL), was refused: again after a pause. */
void bk_hub_route_refused(struct bk_hub_route *r, struct bk_hub_call *c);
/* The pause is over. */
void bk_hub_route_resume(struct bk_hub_route *r);
/* The owner is at another link, or at the same one anew: what has no answer is
 * sent again, who was served is subscribed again. */
void bk_hub_route_lead(struct bk_hub_route *r, struct bk_hub_link *link);
/* The same for a route with nobody in it. */
void bk_hub_route_link(struct bk_hub_route *r, struct bk_hub_link *link);
/* Everybody who waits is told that it is over. */
void bk_hub_route_fail(struct bk_hub_route *r);
/* Wait in a queue, or in none. */
void bk_hub_route_wait(struct bk_hub_route *r, struct bk_hub_routes *queue);
/* Subscriptions got their answers: others may be asked for. */
void bk_hub_route_uncrowd(struct bk_hub *h);

/* hub_region.c */
/* The route of a topic; NULL when out of memory. *hash is the topic's by the key
 * of the region, if that is ours. */
struct bk_hub_route *bk_hub_route_of(struct bk_hub *h, struct bk_bytes topic,
    uint64_t *hash);
typedef void bk_hub_route_fn(struct bk_hub_route *r, void *arg);
/* No topic may be new inside. */
void bk_hub_each_route(struct bk_hub *h, bk_hub_route_fn *fn, void *arg);
/* This is the region: all go to their new routes. -1 when out of memory. */
int bk_hub_region_ours(struct bk_hub *h, const struct bk_hub_owners *o);
void bk_hub_region_java(struct bk_hub *h);
void bk_hub_region_fini(struct bk_hub *h);

/* hub_owners.c */
/* Ask who owns what, soon. */
void bk_hub_owners_want(struct bk_hub *h);
/* Ask now if it is time to. */
void bk_hub_owners_due(struct bk_hub *h, int64_t now);
void bk_hub_owners_answer(struct bk_hub_link *link,
    const struct bk_hub_response *r);
void bk_hub_owners_up(struct bk_hub_link *link);
void bk_hub_owners_down(struct bk_hub_link *link);

/* hub_java.c */
struct bk_hub_route *bk_hub_topic_route(struct bk_hub *h,
    struct bk_bytes topic);
/* A hub said that another one owns what takes this route. */
void bk_hub_redirected(struct bk_hub_route *r, struct bk_hub_link *from,
    const struct bk_hub_response *answer);
/* Go there, now that nothing is in flight; false: it was not told where, or too
 * often. */
bool bk_hub_redirect_follow(struct bk_hub_route *r);
/* Say so in the request, as Java's clients do. */
void bk_hub_redirect_say(const struct bk_hub_route *r,
    struct bk_hub_request *request);

/* hub_link.c */
/* The link to an address, made at the first call; NULL when out of memory. */
struct bk_hub_link *bk_hub_link_get(struct bk_hub *h, struct bk_bytes address);
/* The link to the hub that answered on from and has this address too. */
struct bk_hub_link *bk_hub_link_self(struct bk_hub_link *from,
    struct bk_bytes address);
void bk_hub_link_free(struct bk_hub_link *link);
/* Have it connected, now or when its pause is over. */
void bk_hub_link_want(struct bk_hub_link *link);
void bk_hub_link_due(struct bk_hub_link *link, int64_t now);
/* Connect to one hub more, whichever. */
void bk_hub_link_any(struct bk_hub *h, int64_t now);
/* Where to append frames; they leave at the end of the turn. */
struct bk_buf *bk_hub_link_out(struct bk_hub_link *link);

/* hub_sub.c */
bool bk_hub_names_fit(struct bk_bytes topic, struct bk_bytes subscriber);
struct bk_bytes bk_hub_sub_topic(const struct bk_hub_sub *s);
struct bk_bytes bk_hub_sub_name(const struct bk_hub_sub *s);
struct bk_hub_sub *bk_hub_sub_find(const struct bk_hub *h,
    struct bk_bytes topic, struct bk_bytes subscriber);
/* From one state, and its list, to another. */
void bk_hub_sub_enter(struct bk_hub_sub *s, enum bk_sub_state state);
void bk_hub_sub_move(struct bk_hub_sub *s, struct bk_hub_route *to);
/* Its SUBSCRIBE, if any, has an answer, or nobody waits for that. */
void bk_hub_sub_unask(struct bk_hub_sub *s);
/* To be subscribed, again. */
void bk_hub_sub_want(struct bk_hub_sub *s);
/* Its connection or its owner is gone. */
void bk_hub_sub_lost(struct bk_hub_sub *s);

/* hub_subscribe.c */
/* Send its SUBSCRIBE; 0, or -1 when out of memory. */
int bk_hub_sub_send(struct bk_hub_sub *s, struct bk_hub_link *link);
void bk_hub_sub_answer(struct bk_hub_sub *s, const struct bk_hub_response *r);
/* It is over, for this reason; told now. */
void bk_hub_sub_end(struct bk_hub_sub *s, enum bk_status status,
    const struct bk_hub_response *answer);
/* Try those again that another connection had. */
void bk_hub_subs_busy(struct bk_hub *h, int64_t now);
void bk_hub_event(struct bk_hub_link *link, const struct bk_hub_response *r);
/* Send CLOSE with these flags, without waiting for the response. */
void bk_hub_sub_stop(struct bk_hub_sub *s, unsigned flags);

/* hub_deliver.c */
void bk_hub_deliver(struct bk_hub_link *link, const struct bk_hub_response *r,
    struct bk_bytes frame);
/* Have CONSUME sent when the turn ends. */
void bk_hub_sub_say_consumed(struct bk_hub_sub *s);
/* Send it now, if it is served. */
void bk_hub_sub_consume_now(struct bk_hub_sub *s);
/* Nothing of it is to be seen to any more when the turn ends. */
void bk_hub_sub_rest(struct bk_hub_sub *s);
/* Drop what was kept while it paused. */
void bk_hub_sub_unkeep(struct bk_hub_sub *s);
/* Drop the buffered messages and accept them when they are delivered again. */
void bk_hub_sub_rewind(struct bk_hub_sub *s);
void bk_hub_deliver_fini(struct bk_hub *h);

#endif
