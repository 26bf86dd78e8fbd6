/* dead_letter.h - publishes a failed message to the topic of --dead-letter. */
#ifndef SUB_DEAD_LETTER_H
#define SUB_DEAD_LETTER_H

#include "env/log_ratelimit.h"
#include "hub-sub/conf/options.h"
#include "hub-sub/subscribe/topic.h"

/* The publisher of dead letters. Set `o` and `hub`, and zero the rest. */
struct dead_letters {
	const struct options *o;
	struct bk_hub *hub;
	uint64_t moved; /* the number of dead letters stored */
	bool loop_reported, foreign_reported;
	struct bk_log_ratelimit errors, echoes, rests;
};

/* Find the subscription in which a dead letter failed, or return false. */
bool dead_letter_origin(const struct bk_hub_message *m, struct bk_bytes *topic,
    struct bk_bytes *subscriber);
/* Append the header that a dead letter had before it failed, if any. Return 0, or -1 when
 * out of memory. */
int dead_letter_strip(const struct bk_hub_message *m, struct bk_buf *header);
/* Return whether a failed message of a topic may become a dead letter. A
 * message from the dead-letter topic itself may not, because it would loop
 * forever. The first such refusal is logged. */
bool dead_letter_allowed(struct dead_letters *d, const struct topic *t);
/* Return true if a message is a dead letter that a pattern has brought to a
 * subscriber that gets the original message too, or that writes to its topic. A dead
 * letter that was published again is an ordinary message. */
bool dead_letter_is_echo(struct dead_letters *d, const struct topic *t,
    const struct bk_hub_message *m);
/* Return true if the subscriber "dead-letter" has received a dead letter of another
 * region. This region has processed the original message itself. The first such
 * message is logged. */
bool dead_letter_is_foreign(struct dead_letters *d, const struct topic *t,
    const struct bk_hub_message *m);
/* Return true, with a warning, if a failed message is a dead letter that a pattern
 * has brought. Its topic keeps it, and publishing it again could cause a loop. */
bool dead_letter_stays(const struct dead_letters *d, const struct topic *t,
    const struct bk_hub_message *m);
/* Return how long a failed message waits before it is moved, or 0. A dead letter that has
 * been moved several times may be circling between topics. */
int64_t dead_letter_rest(const struct bk_hub_message *m);
void dead_letter_log_rest(struct dead_letters *d, const struct topic *t,
    uint64_t id, int64_t rest);
/* Make sure that the dead-letter topic has a subscription, without which the hub
 * may discard its messages. Call this for every message, because an operator may
 * delete the subscription. Return 0, or -1 with errno. */
int dead_letter_retain(const struct dead_letters *d, bk_hub_done_cb *cb,
    void *arg);
/* Publish the message `m` of the topic `t` to the dead-letter topic.
 * jobs_published() is later called with the result and `tag`. Return 0, or -1
 * with errno. */
int dead_letter_publish(const struct dead_letters *d, const struct topic *t,
    const struct bk_hub_message *m, const char *reason, void *tag);
/* Log that the message `id` was moved to the dead-letter topic after `tries`
 * tries. `result` describes how the last try ended. */
void dead_letter_log_move(struct dead_letters *d, const struct topic *t,
    uint64_t id, uint32_t tries, const char *result);
/* Log that the message `id` could not be moved to the dead-letter topic. */
void dead_letter_log_error(struct dead_letters *d, const struct topic *t,
    uint64_t id, const char *why);

#endif
