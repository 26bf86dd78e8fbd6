/* match.h - finds the topics for the patterns of --match. */
#ifndef SUB_MATCH_H
#define SUB_MATCH_H

#include "hub-sub/run.h"

struct matches;

/* Start the requested operation (subscribe, query or unsubscribe) for each
 * pattern. ready() is called when matches_next() has more topics.
 * run_topic_ended() is called once for each pattern that fails or has no topics
 * left. Return NULL if out of memory. */
struct matches *matches_new(struct run *r, void (*ready)(void *arg), void *arg);
void matches_free(struct matches *all);
/* Get the next topic, whose name is valid until the next call. Return false if
 * there is none now. */
bool matches_next(struct matches *all, struct bk_bytes *topic,
    enum topic_origin *origin);
/* Return true if a topic from an operand or --topics must be skipped, because a
 * --match pattern selects it too. Always return false if hub-sub consumes
 * messages. Such a topic needs no check then, because the hub client refuses to
 * subscribe to it twice. */
bool matches_replace(const struct options *o, struct bk_bytes topic);
/* Return true if matches_next() has returned every topic that the hubs have
 * announced. */
bool matches_are_current(const struct matches *all);

#endif
