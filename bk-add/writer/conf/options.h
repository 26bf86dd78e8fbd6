/* options.h - the parsed command line and settings of bk-add. */
#ifndef ADD_OPTIONS_H
#define ADD_OPTIONS_H

#include "bk-add/writer/conf/journal_operands.h"
#include "bk-add/writer/conf/listen_options.h"
#include "client/ledger/writer/writer.h"
#include "tool/ingest.h"

struct options {
	char **argv;
	/* The first operand, which is an element of `argv`. */
	const char *name_format;
	/* The ledger id, or the log name with %h and %f replaced. */
	const char *target;
	bool is_name;
	int64_t ledger_id; /* Used only if is_name is false. */
	/* How to split the input into entries and print acknowledgements. */
	struct bk_ingest_spec feed;
	const struct listen_options *listen; /* NULL without --listen. */
	bool dry_run;
	/* Time limit of each wait for the log or the cluster. It is 0 if the
	 * program does not wait, and BK_FOREVER if there is no limit. */
	int64_t wait;
	/* Path of the input file that --resume or -F reads from its saved
	 * position, or NULL. */
	const char *resume;
	/* The pattern of --match, or NULL. `resume` is then that pattern too,
	 * and `target` is `name_format`. */
	const char *match;
	const char *const *excluded; /* The patterns of --exclude. */
	size_t nexcluded;
	/* True with --journal. The input files are then the operands for
	 * journalctl, and `resume` is NULL. */
	bool journal;
	struct journal_operands operands;
	bool follow;
	bool history; /* True with --history. */
	/* The directory or pattern given with --rotated, or NULL. */
	const char *rotated;
	const char *metrics; /* The address of --metrics, or NULL. */

	/* Settings for new ledgers. An omitted ensemble or quorum size is 0. */
	struct bk_ledger_params params;
	bool fence;
	bool reuse_ledger; /* False for the journal, despite the option. */
	bool continues;    /* True if this run has had the log open before. */
	int ready_fd;      /* The descriptor of --ready-fd, or -1. */
	int64_t roll_size, roll_time;
	int64_t keep_size, keep_time; /* The limits of a new log, or 0. */
	bool has_keep_size,
	    has_keep_time; /* The option is given, even as "none". */
	/* Limits on the unacknowledged entries and bytes; 0 selects the
	 * default. */
	size_t window_entries, window_bytes;
};

/* Parse the command line. Exit on a usage error. */
void options_parse(struct options *o, int argc, char **argv);
void options_fini(struct options *o);

#endif
