/* options.h - the parsed command line of hub-pub. */
#ifndef PUB_OPTIONS_H
#define PUB_OPTIONS_H

#include "connect/hubs.h"
#include "tool/ingest.h"

struct bk_keyring;

enum task { TASK_PUBLISH, TASK_DRY_RUN, TASK_PROBE, TASK_KEEP };

struct options {
	enum task task;
	/* the topic operand, or NULL if each input line names its topic */
	const char *topic;
	struct bk_ingest_spec feed; /* input and output settings */
	struct bk_format *line;     /* format of -i, or NULL */
	bool json;                  /* -J was given */
	/* headers of -H, encoded as Hedwig's protobuf type Map */
	struct bk_buf headers;
	struct bk_keyring *keyring; /* keys of --seal, or NULL */
	struct bk_hub_retention keep;
	bool yes;
	struct bk_hubs_config hubs;
};

/* Return whether each input line is parsed, and so is not the message itself. */
static inline bool
options_parse_lines(const struct options *o)
{
	return (o->line != NULL || o->json);
}

/* Parse the command line. A usage error exits the program. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

#endif
