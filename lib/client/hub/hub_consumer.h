/*
 * hub_consumer.h - extends the hub client for a consumer of durable
 * subscriptions: heartbeats, waiting as a standby, and shared subscriptions.
 */
#ifndef BK_HUB_CONSUMER_H
#define BK_HUB_CONSUMER_H

#include "client/hub/hub.h"
#include "wire/hedwig/hedwig_consumer.h"

/*
 * Make the client a consumer, before its first subscription. It then sends
 * heartbeats, also during the blocking sections of base/blocking.h. `role` has
 * the BK_ROLE_* flags for all of its durable subscriptions:
 *
 * - BK_ROLE_STANDBY: retry(arg) is called whenever a refused subscription may
 *   have become available; see bk_hub_will_notify().
 * - BK_ROLE_WORKER: message() may get ids in any order and more than once, and
 *   its result is ignored. Use bk_hub_report() instead of bk_hub_consume(). A
 *   subscription ends with BK_EBADVERSION if its hub cannot share it.
 *
 * Return 0, or -1 with errno.
 */
int bk_hub_set_consumer(struct bk_hub *h, unsigned role,
    void (*retry)(void *arg), void *arg);
/* Call this after the ready() callback of `s` has received the error response
 * `refusal`, which may be NULL. Return whether the retry() callback will run
 * when the subscription becomes available. If not, the caller must poll. */
bool bk_hub_will_notify(const struct bk_hub_sub *s,
    const struct bk_hub_response *refusal);

/* A session is the period from a successful SUBSCRIBE until the hub detaches
 * the subscription, for example after a disconnect. Between two sessions, the
 * hub may deliver the subscription's messages to other consumers. */
struct bk_hub_session {
	/* true while the subscription is attached; false if the hub has
	 * detached it or may have done so */
	bool active;
	/* Serial number of the session, incremented by each successful
	 * SUBSCRIBE. A changed value tells the caller that the subscription was
	 * detached in between. */
	uint32_t number;
	/* id of the last consumed message, as the hub reported it when the
	 * subscription was attached */
	uint64_t position;
};

/* Return the state of the subscription's current session (see struct
 * bk_hub_session), or of its last session if it is detached. */
struct bk_hub_session bk_hub_session(const struct bk_hub_sub *s);

/* The functions below are for workers, the clients that share a
 * subscription. */

/* Let each hub that is not suspended assign up to `credit` unacknowledged
 * messages to this client, from all subscriptions together. */
void bk_hub_set_credit(struct bk_hub *h, uint32_t credit);
/* Suspend the hub that serves `s`. That hub then assigns no more messages to
 * this client, from any subscription. */
void bk_hub_suspend(struct bk_hub_sub *s);
/* Return whether bk_hub_suspend() has stopped any hub from assigning messages
 * to this client. */
bool bk_hub_has_suspended(const struct bk_hub *h);
/* Undo bk_hub_suspend() for one hub, so that it assigns messages to this client
 * again. Choose the hub that has been suspended longest. Do nothing if no hub
 * is suspended. */
void bk_hub_unsuspend_next(struct bk_hub *h);
/* Tell the hub which delivered messages are acknowledged and which are handed
 * back unprocessed. `outcomes` is a list built with bk_hub_outcome_put().
 * Without a connection nothing is sent, and the messages will be delivered
 * again. Return 0, or -1 with errno. */
int bk_hub_report(struct bk_hub_sub *s, struct bk_bytes outcomes);

#endif
