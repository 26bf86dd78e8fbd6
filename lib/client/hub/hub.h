/*
 * hub.h - a client of a region's hubs: finds who owns a topic, follows
 * redirects, connects again with growing pauses, subscribes again, and sends
 * again what has no answer, so that hubs may die and come back under it.
 *
 * It numbers what it publishes, by topic: a hub of ours stores each message
 * once, however often it is sent. Hubs of Apache's are served too; there a
 * publish without an answer fails with EOUTCOME instead of being sent again.
 *
 * One connection a hub carries everything. All callbacks come from the loop;
 * none after the object they belong to was freed.
 */
#ifndef BK_HUB_CLIENT_H
#define BK_HUB_CLIENT_H

#include "loop/core/loop.h"
#include "wire/hedwig.h"

struct bk_hub;
struct bk_hub_sub;
struct bk_trust;

/* What became of a request. answer is NULL when there was none, and dies with
 * the call. */
typedef void bk_hub_done_cb(void *arg, enum bk_status status,
    const struct bk_hub_response *answer);

struct bk_hub_config {
	/* Where to begin: "tcp://HOST:PORT", "unix:PATH"; copied. More are
	 * learnt from the hubs. */
	const char *const *addresses;
	size_t naddresses;
	struct bk_trust *trust; /* whom we know, by "HOST:PORT"; NULL: all is
	                         * plain */
	int64_t patience; /* ns without any hub until calls fail; 0: 60 s */
	size_t window_messages; /* published, not answered; 0: 16384, which is
	                         * also the most */
	size_t window_bytes;    /* 0: 16 MiB */
};

struct bk_hub_events {
	/* A message is stored as id (0: not told), or is not: EUNREACHABLE
	 * nobody took it in time, EACCESS hubs do not let us in or do that,
	 * EOUTCOME it may be, ETOOBIG, EBADREQ. In the order of publishing for
	 * each topic. */
	void (*published)(void *arg, void *tag, enum bk_status status,
	    uint64_t id);
	/* bk_hub_publish() said EAGAIN and may be tried again. */
	void (*room)(void *arg);
	/* No hub answers, or one does again: for the one warning line; what is
	 * text for people. Told of each hub that refuses something to us, too,
	 * once. May be NULL. */
	void (*trouble)(void *arg, bool over, const char *what);
	/* Nobody answers at any address: look for others and pass them to
	 * bk_hub_addresses(), or start one. Called again while it lasts. May
	 * be NULL. */
	void (*need)(void *arg);
};

/* events and config are copied. NULL when out of memory. */
struct bk_hub *bk_hub_new(struct bk_loop *loop,
    const struct bk_hub_config *config, const struct bk_hub_events *events,
    void *arg);
/* Everything on it must be freed before. No callbacks after. NULL is fine. */
void bk_hub_free(struct bk_hub *h);
/* Whether this is "tcp://HOST:PORT" or "unix:PATH". */
bool bk_hub_address_valid(struct bk_bytes address);
void bk_hub_addresses(struct bk_hub *h, const char *const *addresses, size_t n);

/* Publish; header is an encoded MessageHeader or empty; all is copied. 0, or -1
 * with errno EAGAIN (window full, wait for room()), EMSGSIZE (a limit of
 * hedwig.h) or ENOMEM. */
int bk_hub_publish(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes body, struct bk_bytes header, void *tag);

struct bk_hub_sub_params {
	struct bk_bytes topic, subscriber;
	enum bk_hub_mode mode;
	bool force;
	struct bk_hub_prefs prefs;
	enum bk_hub_seek seek;
	uint64_t seek_to;
	unsigned flags; /* BK_SUB_LIVE, BK_SUB_QUIET */
};

struct bk_hub_sub_events {
	/* Once, when it stands; or why not: ENOENTRY no such subscription,
	 * EEXIST, EHELD another connection has it, EINVAL the hub knows no such
	 * filter, EACCESS, EUNREACHABLE. After an error it is over. answer has
	 * consumed, last and prefs. */
	void (*ready)(void *arg, enum bk_status status,
	    const struct bk_hub_response *answer);
	/* A message; return false to pause after it: bk_hub_sub_resume() goes
	 * on. Ids ascend, but after a loss of the connection it may begin again
	 * behind what was consumed: those seen before are passed over here. */
	bool (*message)(void *arg, const struct bk_hub_response *delivery);
	/* It is over: EFENCED another client took it over, ENOENTRY
	 * unsubscribed by somebody, EUNREACHABLE. */
	void (*ended)(void *arg, enum bk_status status);
	/* Lost messages were skipped: none will follow id received, up to and
	 * including id last. The client logs the loss. May be NULL. */
	void (*skipped)(void *arg, uint64_t received, uint64_t last);
};

/* Subscribe; params are copied, events are kept by reference. NULL with errno
 * EMSGSIZE (hedwig.h's limits), EEXIST (this client has it already) or
 * ENOMEM. Subscribes again by itself, as an attach, whenever the connection or
 * the owner changes; BK_SUB_OURS is always set. */
struct bk_hub_sub *bk_hub_subscribe(struct bk_hub *h,
    const struct bk_hub_sub_params *params,
    const struct bk_hub_sub_events *events, void *arg);
void bk_hub_sub_resume(struct bk_hub_sub *s);
/* Call from ended() with EUNREACHABLE to keep reconnecting. A pending
 * bk_hub_sub_resume() must be repeated. */
void bk_hub_sub_retry(struct bk_hub_sub *s);
/* All messages up to id are done with. Sent at the end of the turn, once for
 * many; sent again after a loss. */
void bk_hub_consume(struct bk_hub_sub *s, uint64_t id);
/* Stop the delivery and have what was consumed stored at the hub; done, if not
 * NULL, tells: BK_OK or EUNREACHABLE. The object is to be freed then, or before. 0,
 * or -1 when out of memory: nothing will be told. */
int bk_hub_sub_close(struct bk_hub_sub *s, bk_hub_done_cb *done, void *arg);
/* Forget it; the hub notices with the connection, or by CLOSE. */
void bk_hub_sub_free(struct bk_hub_sub *s);

/* End a subscription for good: BK_OK, ENOENTRY, EUNREACHABLE. */
int bk_hub_unsubscribe(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg);
/* Make sure that the topic retains messages until they are consumed: create the
 * named subscription unless another one does that already. Without the right to
 * subscribe, a keep rule is accepted instead. cb gets BK_OK, or the reason for the
 * failure. Returns 0, or -1 with errno. */
int bk_hub_retain(struct bk_hub *h, struct bk_bytes topic,
    struct bk_bytes subscriber, bk_hub_done_cb *cb, void *arg);
/* Ask the owner of the request's topic, or, for OWNERS and TOPICS, the hub at
 * this address (NULL: any). The answer dies with the callback. -1 ENOMEM. */
int bk_hub_ask(struct bk_hub *h, const char *address,
    const struct bk_hub_request *request, bk_hub_done_cb *cb, void *arg);

#endif
