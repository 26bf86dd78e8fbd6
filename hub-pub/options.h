/* options.h - the parsed command line of hub-pub. */
#ifndef PUB_OPTIONS_H
#define PUB_OPTIONS_H

#include "config/opt/value/id_list.h"
#include "connect/hubs.h"
#include "format/print/printer.h"
#include "tool/ingest.h"

struct bk_keyring;

#define UNIQUE_TAKES_ONE \
	"--unique takes only one message; use -w to publish all input as one"

enum task {
	TASK_PUBLISH,
	TASK_DRY_RUN,
	TASK_PROBE,
	TASK_KEEP,
	TASK_LIST,
	TASK_CANCEL
};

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
	struct bk_hub_due due;
	uint64_t unique_key;       /* the key of --unique, or 0 */
	struct bk_printer printer; /* the output of --list */
	struct bk_id_list cancel;
	bool yes, lossy;
	struct bk_hubs_config hubs;
};

/* Return whether each input line is parsed, and so is not the message itself. */
static inline bool
options_parse_lines(const struct options *o)
{
	return (o->line != NULL || o->json);
}

static inline bool
options_read_input(const struct options *o)
{
	return (o->task == TASK_PUBLISH || o->task == TASK_DRY_RUN);
}

/* Return the option that selects a task other than TASK_PUBLISH. */
static inline const char *
task_option(enum task task)
{
	static const char *const names[] = {[TASK_PUBLISH] = "",
	    [TASK_DRY_RUN] = "-n",
	    [TASK_PROBE] = "--probe",
	    [TASK_KEEP] = "--keep",
	    [TASK_LIST] = "--list",
	    [TASK_CANCEL] = "--cancel"};

	return (names[task]);
}

/* Parse the command line. A usage error exits the program. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

#endif
