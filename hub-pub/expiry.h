/* expiry.h - predicts which stored messages a new retention rule gives up. */
#ifndef PUB_EXPIRY_H
#define PUB_EXPIRY_H

#include "hub-pub/options.h"

struct expiry {
	uint64_t retained; /* messages that the old rule keeps */
	uint64_t released; /* those of them that the new rule does not keep */
	const char *precision; /* "", "about " or "up to " */
	bool is_uncounted;     /* a limit could not be evaluated */
};

/* Compare the rule of the topic `t`, which must have one, with that of --keep. */
struct expiry expiry_predict(const struct options *o, struct bk_hubs *hubs,
    const struct bk_hub_topic_state *t);

static inline bool
rule_is_set(const struct bk_hub_retention *k)
{
	return (k->age_ms != 0 || k->bytes != 0 || k->count != 0);
}

/* Return whether a limit is lower than the old one. 0 means no limit. */
static inline bool
limit_is_stricter(int64_t limit, int64_t old)
{
	return (limit != 0 && (old == 0 || limit < old));
}

#endif
