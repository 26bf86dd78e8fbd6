/*
 * subscription_impl.h - the handle of a subscription to a topic or a pattern.
 *
 * subscribe.c opens and closes the handle, and receive.c passes messages and
 * acknowledgements through it, except for those that pause.c gives back. Without a
 * pattern, a message's receipt is its id.
 */
#ifndef BK_SUBSCRIPTION_IMPL_H
#define BK_SUBSCRIPTION_IMPL_H

#include "api/handle/consumer.h"
#include "api/handle/inbox.h"
#include "api/topics/window_impl.h"
#include "client/subscriber/receipts.h"

/* One topic of a subscription. It belongs to the connection's thread. */
struct bk_api_topic {
	struct bk_sub_topic base; /* This must be the first member. */
	uint64_t queued; /* The id at which the last message or gap ended. */
	/* The hub's latest notice of a loss: the message that precedes the gap,
	 * and the last id in the gap. */
	uint64_t before_lost, last_lost;
	/* The first message that a pause has given back, and its delivery count. */
	uint64_t returned_id;
	uint32_t returned_tries;
	struct bk_buf unacknowledged; /* See bk_api_window_add(). */
	TAILQ_ENTRY(bk_api_topic) link;
};

struct bk_subscription {
	struct bk_inbox inbox; /* This must be the first member. */
	bool is_pattern;
	/* The last receipts that the application and the inbox have got. */
	_Atomic uint64_t received, arrived;
	/* The value of `received` before the latest batch. */
	uint64_t before_batch;
	_Atomic bool discards; /* A topic has a stored filter or bound. */
	struct bk_api_window window;
	/* A pattern has its own hub client, and a topic uses the connection's. */
	struct bk_hubs *hubs;
	struct bk_api_outage own_outage;

	/* The connection's lock protects these three. */
	uint64_t acknowledged;
	struct bk_api_task acknowledge;
	bool is_ack_timer_set;

	/* The other members belong to the connection's thread. */
	/* NULL once the handle is displaced. */
	struct bk_subscriber *subscriber;
	struct bk_sub_topic *topic; /* Without a pattern, the attached topic. */
	struct bk_receipts receipts;
	TAILQ_HEAD(, bk_api_topic) paused;
	/* The bytes that have arrived since the inbox became full. */
	size_t excess;
	struct bk_timer *ack_timer;
	size_t warnings;
	struct bk_event answered;
	bool is_open; /* Neither being opened nor being closed. */
	int ended; /* The result with which the hub has ended the delivery. */
	char why[BK_API_TEXT];
};

/* The functions below are in receive.c, and run on the connection's thread. */

/* Callbacks of struct bk_subscriber_events. */
bool bk_api_topic_message(void *topic, const struct bk_hub_response *delivery);
void bk_api_topic_skipped(void *topic, uint64_t received, uint64_t last);
void bk_api_topic_removed(struct bk_sub_topic *topic);
/* Resume the topics that a full inbox has paused. */
void bk_api_subscription_resume(void *subscription);
/* Pass the application's latest acknowledgement to the hub client. */
void bk_api_subscription_acknowledge(void *subscription);
/* Do that for the last time, and note which messages the application has seen. */
void bk_api_subscription_conclude(struct bk_subscription *s);

/* The functions below are in pause.c, and run on the connection's thread. */

void bk_api_topic_steered(void *topic, enum bk_hub_steer action,
    struct bk_bytes ids);
/* The inbox's revise(). */
int bk_api_subscription_revise(struct bk_api_call *call);

#endif
