/* survey_verdict.h - judges the responses to a survey; see survey.h. */
#ifndef SUB_SURVEY_VERDICT_H
#define SUB_SURVEY_VERDICT_H

#include "hub-sub/run.h"

/* Without -v, at most this many removed subscriptions are named. */
#define NAMED_MAX 100

struct survey {
	const struct options *task;
	/* What --unsubscribe removes, and how many lines have named it. */
	uint64_t subscriptions, messages, named;
	/* Whether a subscription or pattern to be removed exists. */
	bool has_found;
};

/* Record the result of querying a topic's position. Return 0, or an exit status
 * after logging an error. */
int survey_topic(const struct topic *t, enum bk_status status,
    const struct bk_hub_response *position);
/* Convert the result of querying a subscription or stored pattern into the
 * status with which the surveyed task would fail, or BK_OK. */
enum bk_status survey_verdict(const struct run *r, enum bk_status status);

#endif
