/* dead_letter.h - publishes a failed message to a dead-letter topic. */
#ifndef BK_DEAD_LETTER_H
#define BK_DEAD_LETTER_H

#include "client/hub/hub.h"
#include "env/log_ratelimit.h"
#include "wire/hedwig/hedwig_consumer.h"

#define BK_DEAD_REASON_MAX 200 /* the most bytes in a reason */

/* A failed job, as its consumer describes it. */
struct bk_dead_job {
	struct bk_bytes source;
	const struct bk_hub_message *message;
	uint32_t tries;
	char reason[BK_DEAD_REASON_MAX + 1]; /* how the last try ended */
};

/* Where and why a dead letter failed. A missing or invalid part is empty or 0. */
struct bk_dead_origin {
	struct bk_bytes topic, subscriber, reason;
	uint64_t id; /* the job's first id */
};

/* Return true if the origin is that of a dead letter, and identifies its job. */
static inline bool
bk_dead_origin_is_known(const struct bk_dead_origin *origin)
{
	return (origin->topic.len > 0 && origin->id != 0);
}

/* Return the restore id that a job had under its first id, or 0 if it had none. The
 * message may be the job itself, its dead letter or the requeued job. */
uint64_t bk_dead_letter_restore_id(const struct bk_hub_message *m);

struct bk_dead_letter_ops {
	void (*describe)(const void *job, struct bk_dead_job *out);
	/* Return true if the job is known to be still assigned to this consumer.
	 * Otherwise the attempt is over, and the consumer ends or repeats the move. */
	bool (*may_proceed)(void *job);
	/* The attempt has failed, and the job must stay unacknowledged. `status` is
	 * BK_OK if the hub client was merely busy. */
	void (*failed)(void *job, enum bk_status status);
	/* The job may be acknowledged. */
	void (*done)(void *job);
};

/* An attempt to move a job. It must stay in place until the attempt is over. */
struct bk_dead_move {
	struct bk_dead_letters *letters;
	void *job;
	bool lacks_keeper;   /* See bk_dead_letters.is_passed_on. */
	size_t lost_headers; /* The dead letter has no space for them. */
};

/* A consumer's publisher of dead letters. Set the first group, and zero the rest. */
struct bk_dead_letters {
	struct bk_hub *hub;
	const struct bk_dead_letter_ops *ops;
	const char *topic;           /* the dead-letter topic, or NULL */
	const char *subscriber;      /* NULL for a temporary subscription */
	const char *const *patterns; /* the patterns that the consumer reads */
	size_t npatterns;
	/* Do not create BK_DEAD_LETTER_SUBSCRIBER if the topic retains messages anyway. */
	bool is_passed_on;
	struct bk_keyring *keyring; /* NULL without encryption */
	/* For the commands that warnings suggest: the file of `keyring`, and the start of a
	 * command line of hub-sub. If that is empty, they suggest none. */
	const char *keyring_path;
	struct bk_bytes command;

	uint64_t moved; /* the number of dead letters stored */
	bool loop_reported, foreign_reported;
	struct bk_log_ratelimit errors, echoes, rests;
};

/* Return the origin, whose topic is empty unless the message is a dead letter. */
struct bk_dead_origin bk_dead_letter_origin(const struct bk_hub_message *m);
/* Append the header that a dead letter had before it failed, and its first id. Return 0,
 * or -1 when out of memory. */
int bk_dead_letter_strip(const struct bk_hub_message *m, struct bk_buf *header);
/* Return whether a failed message of a topic may become a dead letter. A
 * message from the dead-letter topic itself may not, because it would loop
 * forever. The first such refusal is logged. */
bool bk_dead_letter_allowed(struct bk_dead_letters *d, struct bk_bytes source);
/* Return true if a pattern of `subscriber` must attach to its own dead-letter topic, and
 * acknowledge the letters without a try. Its subscription would otherwise retain them. */
bool bk_dead_letter_must_clear(const char *subscriber);
/* Return true if a message is a dead letter that is acknowledged without a try, because
 * this subscriber or region gets the original message too. */
bool bk_dead_letter_is_omitted(struct bk_dead_letters *d,
    struct bk_bytes source, const struct bk_hub_message *m);
/* Return how long a failed message waits before it is moved, or 0. A dead letter that has
 * been moved several times may be circling between topics. */
int64_t bk_dead_letter_rest(const struct bk_hub_message *m);
void bk_dead_letter_log_rest(struct bk_dead_letters *d, struct bk_bytes source,
    uint64_t id, int64_t rest);
/* Make one attempt to store a job in the dead-letter topic, and log the result. The
 * callbacks may run before this function returns. */
void bk_dead_letter_move(struct bk_dead_letters *d, struct bk_dead_move *move,
    void *job);
/* This must be the published() callback of the hub client. */
void bk_dead_letter_published(void *arg, void *tag, enum bk_status status,
    uint64_t id);

#endif
