/*
 * options.h - the settings of the writer, which all four programs share.
 *
 * The writer does not know which program uses it. A program describes its input by the
 * properties below, and keeps its other options in a struct of its own.
 */
#ifndef ADD_OPTIONS_H
#define ADD_OPTIONS_H

#include "client/ledger/writer/writer.h"
#include "tool/ingest.h"

struct journal_options;
struct listen_options;
struct ship_options;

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
	bool dry_run;
	/* Time limit of each wait for the log or the cluster. It is 0 if the
	 * program does not wait, and BK_FOREVER if there is no limit. */
	int64_t wait;
	bool has_wait; /* The user has given --wait. */
	/* The interval at which a follower sends a steady flow, or 0 to send it at once. */
	int64_t linger;
	const char *metrics; /* The address of --metrics, or NULL. */

	/* The other options of the running program. The other two pointers are NULL. */
	const struct journal_options *journal;
	const struct listen_options *listen;
	const struct ship_options *ship;

	/* The properties of the input. */
	/* The input's name in the shipper's record, or NULL if the run has no record. */
	const char *source;
	/* True if `source` is a path or pattern. A file and its rotated versions then count as
	 * one input. */
	bool is_source_path;
	/* True if each file has its own log. `target` is then `name_format`. */
	bool has_many_logs;
	/* True if the run waits for more of an input that can be read again after a restart. */
	bool follow;
	/* True if the lines come from several senders, which are blocked while the writer is. */
	bool has_senders;
	/* True if each entry holds its own position in the input. */
	bool has_cursors;
	bool warns_of_file_name; /* See hint.h. */

	/* Settings for new ledgers. An omitted ensemble or quorum size is 0. */
	struct bk_ledger_params params;
	bool fence;
	bool reuse_ledger;
	bool continues; /* True if this run has had the log open before. */
	int ready_fd;   /* The descriptor of --ready-fd, or -1. */
	int64_t roll_size, roll_time;
	int64_t keep_size, keep_time; /* The limits of a new log, or 0. */
	/* True if the option is given, even as "none". */
	bool has_keep_size, has_keep_time;
	/* True if the setting of a gate's server applies, because none is given here. */
	bool inherits_keep_size, inherits_keep_time;
	/* Limits on the unacknowledged entries and bytes; 0 selects the
	 * default. */
	size_t window_entries, window_bytes;
};

#endif
