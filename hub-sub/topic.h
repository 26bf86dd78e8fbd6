/* topic.h - creates, ends and frees the topics of a run. */
#ifndef SUB_TOPIC_H
#define SUB_TOPIC_H

#include "hub-sub/run.h"

/* Idle topics are freed once there are more than this many topic structs. */
#define RESIDENT_MAX 8192

/* Create a topic without contacting a hub, and add it to the topics of `r`. If out
 * of memory, shut down hub-sub and return NULL. */
struct topic *topic_add(struct run *r, struct bk_bytes name);
void topic_free(struct topic *t);
/* Free the topics that have ended or are idle. This is the callback of the timer
 * run.sweep, and `arg` is the struct run. */
void topics_sweep(void *arg);

/* Stop work on a topic. `status` is 0, or the exit status for an error. */
void topic_end(struct topic *t, int status);
/* Log the failure of a topic's or a pattern's subscription. If `why` is NULL,
 * the status gives the reason. */
void topic_report(const struct run *r, struct bk_bytes name,
    enum bk_status status, const char *why);

/* Acknowledge all messages of a topic up to and including id. With --shared, use
 * worker_acknowledge() instead. */
void topic_consume(struct topic *t, uint64_t id);
/* Resume delivery from a topic if the destination has paused it. */
void topic_resume(struct topic *t);
/* Return the number of unacknowledged messages in a response to SUBSCRIBE. */
uint64_t topic_lag(const struct bk_hub_response *position);

#endif
