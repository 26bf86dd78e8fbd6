/* dead_letter.h - publishes a failed message to a dead-letter topic. */
#ifndef BK_DEAD_LETTER_H
#define BK_DEAD_LETTER_H

#include "client/hub/hub.h"
#include "env/log_ratelimit.h"

/* The subscription that retains the dead letters. */
#define BK_DEAD_LETTER_SUBSCRIBER "dead-letter"
#define BK_DEAD_REASON_MAX 200 /* the most bytes in a reason */

/* A consumer's publisher of dead letters. Set the first group, and zero the rest. */
struct bk_dead_letters {
	struct bk_hub *hub;
	const char *topic;           /* the dead-letter topic, or NULL */
	const char *subscriber;      /* NULL for a temporary subscription */
	const char *const *patterns; /* the patterns that the consumer reads */
	size_t npatterns;
	struct bk_keyring *keyring; /* NULL without encryption */

	uint64_t moved; /* the number of dead letters stored */
	bool loop_reported, foreign_reported;
	struct bk_log_ratelimit errors, echoes, rests;
};

/* Return true if `subscriber`, which may be NULL, retains the dead letters. */
bool bk_dead_letter_is_keeper(const char *subscriber);
/* Find the subscription in which a dead letter failed, or return false. */
bool bk_dead_letter_origin(const struct bk_hub_message *m,
    struct bk_bytes *topic, struct bk_bytes *subscriber);
/* Append the header that a dead letter had before it failed, if any. Return 0, or -1 when
 * out of memory. */
int bk_dead_letter_strip(const struct bk_hub_message *m, struct bk_buf *header);
/* Return whether a failed message of a topic may become a dead letter. A
 * message from the dead-letter topic itself may not, because it would loop
 * forever. The first such refusal is logged. */
bool bk_dead_letter_allowed(struct bk_dead_letters *d, struct bk_bytes source);
/* Return true if a message is a dead letter that a pattern has brought to a
 * subscriber that gets the original message too. A dead
 * letter that was published again is an ordinary message. */
bool bk_dead_letter_is_echo(struct bk_dead_letters *d, struct bk_bytes source,
    const struct bk_hub_message *m);
/* Return true if the subscriber "dead-letter" has received a dead letter of another
 * region. This region has processed the original message itself. The first such
 * message is logged. */
bool bk_dead_letter_is_foreign(struct bk_dead_letters *d,
    struct bk_bytes source, const struct bk_hub_message *m);
/* Return true, with a warning, if a failed message is a dead letter that a pattern
 * has brought. Its topic keeps it, and publishing it again could cause a loop. */
bool bk_dead_letter_stays(const struct bk_dead_letters *d,
    struct bk_bytes source, const struct bk_hub_message *m);
/* Return how long a failed message waits before it is moved, or 0. A dead letter that has
 * been moved several times may be circling between topics. */
int64_t bk_dead_letter_rest(const struct bk_hub_message *m);
void bk_dead_letter_log_rest(struct bk_dead_letters *d, struct bk_bytes source,
    uint64_t id, int64_t rest);
/* Make sure that the dead-letter topic has a subscription, without which the hub
 * may discard its messages. Call this for every message, because an operator may
 * delete the subscription. Return 0, or -1 with errno. */
int bk_dead_letter_retain(const struct bk_dead_letters *d, bk_hub_done_cb *cb,
    void *arg);
/* Publish the message `m` of `source` to the dead-letter topic.
 * The client's published() is later called with the result and `tag`. Return 0, or -1
 * with errno. */
int bk_dead_letter_publish(const struct bk_dead_letters *d,
    struct bk_bytes source, const struct bk_hub_message *m, const char *reason,
    void *tag);
/* Log that the message `id` was moved to the dead-letter topic after `tries`
 * tries. `result` describes how the last try ended. */
void bk_dead_letter_log_move(struct bk_dead_letters *d, struct bk_bytes source,
    uint64_t id, uint32_t tries, const char *result);
/* Log that the message `id` could not be moved to the dead-letter topic. */
void bk_dead_letter_log_error(struct bk_dead_letters *d, struct bk_bytes source,
    uint64_t id, const char *why);

#endif
