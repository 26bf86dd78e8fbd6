/*
 * given.h - the values of the options, and the rows of the option tables that set them.
 *
 * A program lists the options of its input, and command_read() adds those of the writer.
 * The argument `show` is 0, BK_OPT_BRIEF or BK_OPT_HIDDEN.
 */
#ifndef ADD_GIVEN_H
#define ADD_GIVEN_H

#include "config/opt/opt.h"
#include "tool/ingest.h"

struct given {
	/* The options of the writer. */
	const char *window, *digest, *password_file, *keyring_file, *wait,
	    *host;
	int64_t ensemble, write_quorum, ack_quorum, roll_size, roll_time;
	int64_t keep_size, keep_time, ready_fd;
	bool fence;

	/* The options that several programs have. */
	struct bk_ingest_opts feed;
	struct bk_opt_list omit, mask;
	const char *metrics;
	int64_t linger;
	bool follow, dry_run, reuse_ledger;
};

extern struct given given;

/* The default of bk-ship and bk-journal. */
#define DEFAULT_LINGER (250 * BK_MS)

/* clang-format off */
#define FOLLOW_OPT \
	{'F', "follow", BK_OPT_FLAG, 0, &given.follow, \
	    .help = "keep storing new input, and wait through outages"}
#define LINGER_OPT \
	{0, "linger", BK_OPT_TIME, BK_OPT_BRIEF, &given.linger, .arg = "TIME", \
	    .help = "with -F: send a steady flow only every TIME"}
/* This is not a setting, because all runs would compete for the address. */
#define METRICS_OPT \
	{0, "metrics", BK_OPT_TEXT, BK_OPT_BRIEF, &given.metrics, .arg = "ADDR", \
	    .help = "serve /metrics on ADDR"}
#define RECORD_OPTS \
	{0, "line-time", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.feed.framing.line_time, \
	    .arg = "FORMAT", .help = "give each entry the time in its line"}, \
	{0, "multiline", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.feed.framing.multiline, \
	    .arg = "REGEX", .help = "store a stack trace with the line before it"}
#define RULE_OPTS \
	{0, "omit", BK_OPT_LIST, BK_OPT_BRIEF, &given.omit, .arg = "REGEX", \
	    .help = "drop the one-line entries that match; repeatable"}, \
	{0, "mask", BK_OPT_LIST, BK_OPT_BRIEF, &given.mask, .arg = "REGEX", \
	    .help = "replace each byte of a match by *; repeatable"}
#define CONTAINER_OPT(show) \
	{0, "container", BK_OPT_FLAG, show, &given.feed.framing.container, \
	    .help = "the input is a log of Kubernetes (CRI) or Docker"}
#define DELIMITER_OPTS(show) \
	{'0', "null", BK_OPT_FLAG, show, &given.feed.framing.null, \
	    .help = "input entries end with NUL instead of newline"}, \
	{'d', "delimiter", BK_OPT_TEXT, show, &given.feed.framing.delim, .arg = "DELIM", \
	    .help = "input entries end with DELIM: \\n \\t \\0 \\xNN"}, \
	{0, "split", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.feed.framing.split, \
	    .help = "split input that exceeds the maximum entry size"}
#define STREAM_OPTS \
	{0, "skip-empty", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.feed.framing.skip_empty, \
	    .help = "do not store empty entries"}, \
	{0, "reuse-ledger", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.reuse_ledger, \
	    .help = "continue the ledger of the previous run"}
#define WAIT_OPT(show) \
	{0, "wait", BK_OPT_OPTTEXT, BK_OPT_ATTACHED_TIME | (show), &given.wait, \
	    .arg = "TIME", .help = "wait for the current writer and through outages"}
#define READY_FD_OPT \
	{0, "ready-fd", BK_OPT_INT, BK_OPT_BRIEF, &given.ready_fd, .arg = "FD", \
	    .help = "write a newline to FD once the log is taken over", .max = INT32_MAX}
#define DRY_RUN_OPT(text) \
	{'n', "dry-run", BK_OPT_FLAG, .value = &given.dry_run, .help = (text)}
/* clang-format on */

#endif
