/*
 * hedwig_resume.h - the topic list of a bulk SUBSCRIBE, which resumes a
 * subscriber's subscriptions to many topics in one request.
 *
 * Each item is a varint length, the topic name, and a varint with the last
 * message id that the subscriber received. The `result` field of the response
 * has one byte per item, which is 1 if that subscription was resumed.
 */
#ifndef BK_HEDWIG_RESUME_H
#define BK_HEDWIG_RESUME_H

#include "wire/hedwig/hedwig.h"

/*
 * The most topics in one request. Even with the longest names and preferences,
 * a request with this many topics fits into BK_HUB_FRAME_MAX.
 */
#define BK_HUB_RESUME_MAX 1024

/* Append a topic and the id of the last message received from it to the list of
 * a bulk SUBSCRIBE. Return 0, or -1 when out of memory. */
int bk_hub_resume_put(struct bk_buf *list, struct bk_bytes topic,
    uint64_t seen);
/* Read the next topic and its last received message id from the list of a bulk
 * SUBSCRIBE. Return false at the end or at a malformed item. */
bool bk_hub_resume_next(struct bk_cursor *list, struct bk_bytes *topic,
    uint64_t *seen);

#endif
