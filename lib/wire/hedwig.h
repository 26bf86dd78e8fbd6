/*
 * hedwig.h - the protocol between hubs and their clients: Apache Hedwig's, and
 * fields of ours that its peers pass over (bk-wire(7); spec/hedwig.md 1).
 *
 * A frame is a u32 length and one message: a request to a hub, or a response
 * from it, which is an answer, a delivery or an event. Decoders take any bytes,
 * never copy and never allocate: slices point into the frame and live as long.
 */
#ifndef BK_HEDWIG_H
#define BK_HEDWIG_H

#include "base/buf.h"
#include "base/status.h"

#include <stdbool.h>
#include <stdint.h>

#define BK_HUB_FRAME_MAX 1258291 /* of L + 4, bytes; Java's default */
#define BK_HUB_BODY_MAX 1048576  /* of a message, bytes */
#define BK_HUB_HEADER_MAX 65536  /* of a message, encoded */
#define BK_HUB_PREFS_MAX 65536   /* options and filter of a subscription */
#define BK_TOPIC_MAX 1000        /* bytes of a name, at least 1 */
#define BK_SUBSCRIBER_MAX 255

enum bk_hub_op {
	BK_HUB_PUBLISH = 0,
	BK_HUB_SUBSCRIBE = 1,
	BK_HUB_CONSUME = 2,
	BK_HUB_UNSUBSCRIBE = 3,
	BK_HUB_START_DELIVERY = 4,
	BK_HUB_STOP_DELIVERY = 5,
	BK_HUB_CLOSE = 6, /* CLOSESUBSCRIPTION */
};

/* Status codes (1.5). Others must never be sent. */
enum bk_hub_code {
	BK_HUB_OK = 0,
	BK_HUB_MALFORMED = 401,
	BK_HUB_NO_TOPIC = 402,
	BK_HUB_SUBSCRIBED = 403, /* CREATE, and it exists */
	BK_HUB_NOT_SUBSCRIBED =
	    404,                /* ATTACH or UNSUBSCRIBE, and it does not */
	BK_HUB_BUSY = 406,      /* served on another connection */
	BK_HUB_ELSEWHERE = 501, /* text is the address of the owner */
	BK_HUB_DOWN = 502,      /* not now */
	BK_HUB_BAD_FILTER = 504,
	BK_HUB_UNEXPECTED = 600,
};

/* A Message (1.4). header is an encoded MessageHeader, vector the encoded
 * remoteComponents; data NULL: not there. */
struct bk_hub_message {
	struct bk_bytes body;
	struct bk_bytes region; /* srcRegion */
	bool has_id;
	uint64_t id;            /* localComponent */
	struct bk_bytes vector; /* RegionSpecificSeqId fields, as they stand */
	struct bk_bytes header;
	int64_t
	    time_ms; /* ours: when a hub took it, since 1970; 0: not there */
};
/* Append one encoded Message, fields in ascending order; 0, or -1 ENOMEM. */
int bk_hub_message_put(const struct bk_hub_message *m, struct bk_buf *out);
enum bk_status bk_hub_message_decode(struct bk_bytes bytes,
    struct bk_hub_message *m);

/* Whether an encoded Message was first published in the region of that name. */
bool bk_hub_message_is_of(struct bk_bytes bytes, const char *region);
/* Append a region and its id to a vector; 0, or -1 ENOMEM. */
int bk_hub_vector_put(struct bk_buf *vector, struct bk_bytes region,
    uint64_t id);

/* The properties of a MessageHeader, and options of preferences: a Map's
 * entries in order. properties() gives the encoded Map of a header, len 0 if it
 * has none; next() false at the end. */
struct bk_bytes bk_hub_properties(struct bk_bytes header);
bool bk_hub_map_next(struct bk_cursor *map, struct bk_bytes *key,
    struct bk_bytes *value);
/* Append one entry to an encoded Map; and make a MessageHeader of a Map. */
int bk_hub_map_put(struct bk_buf *map, struct bk_bytes key,
    struct bk_bytes value);
int bk_hub_header_put(struct bk_buf *out, struct bk_bytes map);
/* Ours, in a MessageHeader: the body is sealed (seal.h). Append that; ask for it. */
int bk_hub_header_put_sealed(struct bk_buf *out);
bool bk_hub_header_sealed(struct bk_bytes header);

/* The one filter our hubs know: a message is delivered if, for each option of the
 * subscription, its header has a property of that name and value. A SUBSCRIBE
 * that names it replaces all options instead of adding to them; one that names
 * "" ends the filter. Any other name is BAD_FILTER. */
#define BK_HUB_FILTER "bk.equal"
/* Whether a message with this encoded MessageHeader passes it; options is an
 * encoded Map. */
bool bk_hub_filter_passes(struct bk_bytes options, struct bk_bytes header);

/* SubscriptionPreferences. options is an encoded Map. */
struct bk_hub_prefs {
	bool has_options, has_bound, has_filter, has_window;
	struct bk_bytes options;
	uint32_t bound;  /* messages kept for it; 0: no bound */
	uint32_t window; /* messages not yet consumed; 0: no limit */
	struct bk_bytes filter;
};
/* Whether they are within BK_HUB_PREFS_MAX. */
bool bk_hub_prefs_fit(const struct bk_hub_prefs *p);
int bk_hub_prefs_put(const struct bk_hub_prefs *p, struct bk_buf *out);
enum bk_status bk_hub_prefs_decode(struct bk_bytes bytes,
    struct bk_hub_prefs *p);

enum bk_hub_mode { BK_HUB_CREATE, BK_HUB_ATTACH, BK_HUB_CREATE_OR_ATTACH };

/* Ours, in SUBSCRIBE: where to begin. Without it a new subscription begins at
 * the end, and one that exists where it had consumed to. */
enum bk_hub_seek {
	BK_SEEK_NONE,
	BK_SEEK_ID,    /* seek_to is the first message wanted */
	BK_SEEK_START, /* the oldest that is kept */
	BK_SEEK_END,
	BK_SEEK_SKIP, /* seek_to messages further on */
};
/* Our extension flags in SUBSCRIBE and CLOSE. */
enum {
	BK_SUB_LIVE = 1, /* no subscription is kept, only messages delivered */
	BK_SUB_QUIET =
	    2, /* no delivery: make it, move it, or ask where it is */
	/* The client is ours: windows below 5 are meant, since it consumes
	 * message by message; and when somebody else unsubscribes it is told, by
	 * an event without an event: code NOT_SUBSCRIBED, txn 0, topic and
	 * subscriber. A CLOSE that comes where the topic is not any more is sent
	 * on, so that what was consumed can be said there; Java's clients hear
	 * that all is well. */
	BK_SUB_OURS = 4,
	/* CLOSE: only stop delivery. The connection keeps the subscription. */
	BK_SUB_PAUSE = 8,
	/* SUBSCRIBE: this client was the consumer before a pause or reconnect. */
	BK_SUB_RESUME = 16,
	/* SUBSCRIBE: change nothing, and succeed if any subscription retains
	 * every message of the topic. Needs only the right to publish; for a
	 * client that may not subscribe, a keep rule also counts. */
	BK_SUB_CHECK = 32,
};

/* What is asked of a hub beside Hedwig's operations; ours. It travels as a
 * PUBLISH without a message, which Java hubs answer with MALFORMED. */
enum bk_hub_ask {
	BK_ASK_NONE,
	/* Who owns which shard; with relay: as other regions reach them. */
	BK_ASK_OWNERS,
	BK_ASK_TOPIC,  /* one topic's state and subscriptions */
	BK_ASK_TOPICS, /* topics of the shards of this hub, a page at a time */
	BK_ASK_KEEP,   /* set a topic's keep rule */
	BK_ASK_LOST,   /* hub to hub: a shard is mine since epoch */
	/* Between hubs of different regions: region_wire.h. */
	BK_ASK_FOLLOW,
	BK_ASK_INTEREST,
	BK_ASK_CONFIRM,
	BK_ASK_REGIONS, /* how the links of this hub to other regions are */
};

struct bk_hub_keep { /* 0: no rule; the strictest counts */
	int64_t age_ms, bytes, count;
};

struct bk_hub_request {
	enum bk_hub_op op;
	uint64_t txn_id;
	bool claim;            /* shouldClaim */
	unsigned ntried;       /* entries of triedServers */
	struct bk_bytes tried; /* the last of them */
	struct bk_bytes topic;
	struct bk_bytes subscriber; /* all but PUBLISH */

	/* PUBLISH */
	struct bk_hub_message message;
	uint64_t producer; /* ours: client id, also in SUBSCRIBE; 0: none */
	uint64_t number;   /* ours: from 1, by producer and topic */
	bool follows; /* ours: number - 1 has no answer yet. A hub that does
	                    * not know that one answers DOWN: the order is kept
	                    * when one of several in flight is refused. */

	/* SUBSCRIBE */
	enum bk_hub_mode mode;
	bool synchronous, force;
	struct bk_hub_prefs prefs;
	enum bk_hub_seek seek;
	uint64_t seek_to;
	unsigned sub_flags; /* and CLOSE */

	uint64_t consumed; /* CONSUME: local component */

	enum bk_hub_ask ask;
	struct bk_hub_keep keep; /* ASK_KEEP */
	uint32_t
	    shard; /* ASK_LOST, region_wire.h; ASK_TOPICS: where to go on */
	uint64_t epoch;  /* ASK_LOST */
	uint64_t cursor; /* ASK_TOPICS: 0, or next of the last page */
	struct bk_bytes
	    relay; /* OWNERS, FOLLOW, INTEREST, CONFIRM: region_wire.h */
};

/*
 * Decode the payload of a frame. BK_OK: whole. BK_EBADREQ: whole, but the
 * sub-message of its operation is not there: to be answered MALFORMED. BK_EPROTO:
 * no request; the connection ends. Names out of bounds are BK_EBADREQ too.
 */
enum bk_status bk_hub_request_decode(const uint8_t *payload, size_t len,
    struct bk_hub_request *r);
/* Append one whole frame; 0, or -1 with errno ENOMEM or EMSGSIZE. */
int bk_hub_request_encode(const struct bk_hub_request *r, struct bk_buf *out);

enum bk_hub_event { BK_HUB_NO_EVENT, BK_HUB_TOPIC_MOVED, BK_HUB_FORCED_CLOSED };

struct bk_hub_response {
	enum bk_hub_code code;
	uint64_t txn_id;
	struct bk_bytes text; /* statusMsg */

	/* A delivery. */
	bool has_message;
	struct bk_hub_message message;
	struct bk_bytes topic, subscriber; /* deliveries, events */
	uint32_t delivery; /* ours: how often it came, from 1; 0: not there */

	enum bk_hub_event event;

	/* PUBLISH */
	bool has_id;
	uint64_t id;
	struct bk_bytes vector;

	/* SUBSCRIBE; has_prefs: a subscribeResponse is there */
	bool has_prefs;
	struct bk_hub_prefs prefs;
	uint64_t consumed, last; /* ours: where it is, where the topic is */

	struct bk_bytes answer; /* ours: to an ask, see below */
	bool forbidden;         /* ours: the client may not do that */
};
enum bk_status bk_hub_response_decode(const uint8_t *payload, size_t len,
    struct bk_hub_response *r);
int bk_hub_response_encode(const struct bk_hub_response *r, struct bk_buf *out);

/* Append a delivery's frame around a Message that is encoded already; the
 * hottest path of a hub. */
int bk_hub_delivery_put(struct bk_bytes message, struct bk_bytes topic,
    struct bk_bytes subscriber, uint32_t delivery, struct bk_buf *out);

/* Answers to asks: encoded messages of ours. */

/* OWNERS. The shard of a topic is SipHash-2-4 of its name under key, as a
 * big-endian number, modulo nshards (at most 65535). owners is nshards numbers,
 * u16 big-endian, each the index of a hub in hubs, or 0xffff: nobody now. hubs is
 * a list of addresses ("tcp://HOST:PORT", "unix:PATH"), each ended by a newline.
 * self is 1 + the index of the hub that answers, so that a client need not connect
 * to it by another of its addresses; 0: not told. */
struct bk_hub_owners {
	struct bk_bytes region;
	struct bk_bytes key; /* 16 bytes */
	uint32_t nshards;
	uint64_t version; /* grows with every change */
	uint32_t self;
	struct bk_bytes owners, hubs;
};
int bk_hub_owners_put(const struct bk_hub_owners *o, struct bk_buf *out);
enum bk_status bk_hub_owners_decode(struct bk_bytes answer,
    struct bk_hub_owners *o);

/* TOPIC. subs holds one encoded bk_hub_sub_state behind the other. */
struct bk_hub_topic_state {
	uint32_t shard;
	uint64_t first, last; /* oldest message kept; last id given */
	struct bk_hub_keep keep;
	struct bk_bytes subs;
};
struct bk_hub_sub_state {
	struct bk_bytes name;
	uint64_t consumed;
	bool connected;
	struct bk_hub_prefs prefs;
};
int bk_hub_topic_state_put(const struct bk_hub_topic_state *t,
    struct bk_buf *out);
enum bk_status bk_hub_topic_state_decode(struct bk_bytes answer,
    struct bk_hub_topic_state *t);
int bk_hub_sub_state_put(const struct bk_hub_sub_state *s, struct bk_buf *subs);
bool bk_hub_sub_state_next(struct bk_cursor *subs, struct bk_hub_sub_state *s);

/* TOPICS. names holds each with a u16 length before it; next: where to go on,
 * 0 behind the last page. */
struct bk_hub_topics_page {
	uint32_t shard; /* to go on with cursor next in */
	uint64_t next;
	struct bk_bytes names;
};
int bk_hub_topics_page_put(const struct bk_hub_topics_page *p,
    struct bk_buf *out);
enum bk_status bk_hub_topics_page_decode(struct bk_bytes answer,
    struct bk_hub_topics_page *p);

#endif
