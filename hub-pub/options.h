/* options.h - what hub-pub was asked to do. */
#ifndef PUB_OPTIONS_H
#define PUB_OPTIONS_H

#include "tool/connect/hubs.h"
#include "tool/stream/feed.h"

struct bk_seal;

enum task { TASK_PUBLISH, TASK_DRY_RUN, TASK_PROBE, TASK_KEEP };

struct options {
	enum task task;
	const char *topic;        /* NULL: each line has its own */
	struct bk_feed_spec feed; /* the input, and what is said of it */
	struct bk_format *line;   /* -i, or NULL: a line is the message */
	struct bk_buf headers;    /* -H: an encoded Map */
	struct bk_seal *seal;     /* of --seal, or NULL */
	struct bk_hub_keep keep;
	struct bk_hubs_config hubs;
};

/* Ends the program on usage errors. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

#endif
