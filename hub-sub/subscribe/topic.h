/* topic.h - one topic of a session. */
#ifndef SUB_TOPIC_H
#define SUB_TOPIC_H

#include "client/subscriber/position.h"

struct topic;

/* The arguments that print a topic's name with "%.*s". */
#define TOPIC_TEXT(t) (int)topic_name(t).len, (const char *)topic_name(t).data

struct bk_bytes topic_name(const struct topic *t);
/* Return true if an operand or --topics selected the topic, rather than --match. */
bool topic_is_named(const struct topic *t);
/* Return true if this is the topic of --dead-letter, and a pattern selected it. Its
 * messages must be acknowledged without being processed. */
bool topic_is_skipped(const struct topic *t);
/* Return true while an operator has paused the subscription. */
bool topic_is_halted(const struct topic *t);
bool topic_has_ended(const struct topic *t);
/* Return the caller's own state for a topic; see session_reserve_topic_data(). */
void *topic_data(struct topic *t, size_t key);

/* Add or drop `n` references. If there are many topics, an idle one without references
 * is freed, together with its data. */
void topic_ref(struct topic *t, size_t n);
void topic_unref(struct topic *t, size_t n);

/* Note that the next `n` messages of a topic have left the destination. */
void topic_note_read(struct topic *t, uint64_t first_id, size_t n);
/* Acknowledge the `n` oldest of those messages. The last of them has this id. */
void topic_acknowledge(struct topic *t, uint64_t id, size_t n);
/* During a shutdown, note that the reader will not see the messages from this id on. */
void topic_withdraw(struct topic *t, uint64_t id);
/* Resume delivery from a topic if the destination has paused it. */
void topic_resume(struct topic *t);
/* Log the failure of a subscription. If `why` is NULL, the status gives the reason. */
void topic_report(const struct topic *t, enum bk_status status,
    const char *why);

#endif
