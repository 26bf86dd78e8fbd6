/* options.c - parses and validates the command line of bk-add. */
#include "bk-add/writer/conf/options.h"

#include "base/log/log.h"
#include "bk-add/writer/conf/host.h"
#include "bk-add/writer/conf/log_name.h"
#include "config/keys/keyring_file.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "config/opt/opt.h"
#include "connect/operand.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define TOKENS "lesSRn"

static struct {
	struct bk_ingest_opts feed;
	const char *window, *digest, *password_file, *keyring_file, *wait;
	struct bk_opt_list matches, rotations, excluded;
	const char *rotated, *match, *host, *metrics;
	bool dry_run, fence, resume, follow, journal;
	bool history, reuse_ledger;
	int64_t ensemble, write_quorum, ack_quorum, roll_size, roll_time;
	int64_t keep_size, keep_time, ready_fd;
	struct listen_options listen;
} given = {.ready_fd = -1};

static struct bk_opt table[] = {
    {'F', "follow", BK_OPT_FLAG, .value = &given.follow,
	.help = "like --resume --wait, and keep following FILE"},
    {0, "resume", BK_OPT_FLAG, .value = &given.resume,
	.help = "store the lines of FILE that NAME does not have"},
    {0, "match", BK_OPT_LIST, .value = &given.matches, .arg = "GLOB",
	.help = "with -F or --resume: store one log for each file"},
    {0, "exclude", BK_OPT_LIST, BK_OPT_BRIEF, &given.excluded, .arg = "GLOB",
	.help = "with --match: leave out these files; repeatable"},
    {0, "journal", BK_OPT_FLAG, .value = &given.journal,
	.help = "with -F or --resume: store the systemd journal"},
    {0, "history", BK_OPT_FLAG, .value = &given.history,
	.help = "with -F or --resume: store older rotated files too",
	.added = 4},
    {0, "rotated", BK_OPT_LIST, BK_OPT_HIDDEN, &given.rotations, .arg = "GLOB",
	.help = "also look for rotated files in this directory or glob"},
    {0, "host", BK_OPT_TEXT, BK_OPT_BRIEF, &given.host, .arg = "NAME",
	.help = "use NAME as the host name in %h and in positions", .added = 4},
    /* This is not a setting, because all runs would compete for the address. */
    {0, "metrics", BK_OPT_TEXT, BK_OPT_BRIEF, &given.metrics, .arg = "ADDR",
	.help = "with -F, --resume or --listen: serve /metrics", .added = 4},
    {0, "line-time", BK_OPT_OPTTEXT, .value = &given.feed.framing.line_time,
	.arg = "FORMAT", .help = "give each entry the time in its line",
	.added = 4},
    {0, "multiline", BK_OPT_OPTTEXT, .value = &given.feed.framing.multiline,
	.arg = "REGEX", .help = "store a stack trace with the line before it",
	.added = 4},
    {0, "container", BK_OPT_FLAG, BK_OPT_BRIEF, &given.feed.framing.container,
	.help = "the input is a log of Kubernetes (CRI) or Docker", .added = 5},
    /* The settings with these names belong to the daemons, and do not apply. */
    {0, "listen", BK_OPT_LIST, .value = &given.listen.addresses, .arg = "ADDR",
	.help = "receive on tcp://HOST:PORT, udp://... or unix:PATH",
	.added = 4},
    {0, "max-connections", BK_OPT_INT, BK_OPT_HIDDEN,
	&given.listen.max_connections, .arg = "N",
	.help = "with --listen: serve at most N connections", .min = 1,
	.max = 1000000, .added = 4},
    {0, "framing", BK_OPT_TEXT, BK_OPT_HIDDEN, &given.listen.framing_name,
	.arg = "FRAMING", .help = "with --listen: auto, lines or octets",
	.added = 4},
    {0, "with-sender", BK_OPT_FLAG, BK_OPT_BRIEF, &given.listen.with_sender,
	.help = "with --listen: begin entries with the sender's address",
	.added = 5},
    {0, "wait", BK_OPT_OPTTEXT, BK_OPT_ATTACHED_TIME, &given.wait,
	.arg = "TIME",
	.help = "wait for the current writer and through outages"},
    {'m', "message", BK_OPT_TEXT, .value = &given.feed.message, .arg = "TEXT",
	.help = "store TEXT as one entry instead of reading input"},
    {'0', "null", BK_OPT_FLAG, BK_OPT_BRIEF, &given.feed.framing.null,
	.help = "input entries end with NUL instead of newline"},
    {'d', "delimiter", BK_OPT_TEXT, BK_OPT_BRIEF, &given.feed.framing.delim,
	.arg = "DELIM",
	.help = "input entries end with DELIM: \\n"
		" \\t \\0 \\xNN"},
    {'r', "framed", BK_OPT_FLAG, BK_OPT_BRIEF, &given.feed.framing.framed,
	.help = "each input entry has a 4-byte length prefix"},
    {'w', "whole", BK_OPT_FLAG, BK_OPT_BRIEF, &given.feed.framing.whole,
	.help = "store each FILE, or all input, as one entry"},
    {0, "raw", BK_OPT_OPTTEXT, BK_OPT_BRIEF, &given.feed.framing.raw,
	.arg = "SIZE", .help = "store the input in chunks as it arrives"},
    {'o', "format", BK_OPT_TEXT, .value = &given.feed.format, .arg = "FORMAT",
	.help = "print FORMAT for each stored entry: %l:%e %s\\n"},
    {'T', "tee", BK_OPT_FLAG, BK_OPT_BRIEF, &given.feed.tee,
	.help = "copy each entry to standard output once stored"},
    {0, "unacked", BK_OPT_TEXT, BK_OPT_BRIEF, &given.feed.unacked,
	.arg = "FILE", .help = "on failure, save unacknowledged input to FILE"},
    {'n', "dry-run", BK_OPT_FLAG, .value = &given.dry_run,
	.help = "count the input and list bookies; store nothing"},
    {0, "fence", BK_OPT_FLAG, BK_OPT_BRIEF, &given.fence,
	.help = "take over a named log from its current writer"},
    {0, "ready-fd", BK_OPT_INT, BK_OPT_BRIEF, &given.ready_fd, .arg = "FD",
	.help = "write a newline to FD once the log is taken over", .min = 0,
	.max = INT32_MAX},
    {'E', "ensemble", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.ensemble, .arg = "N",
	.help = "number of bookies to stripe the entries over"},
    {'W', "write-quorum", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.write_quorum, .arg = "N",
	.help = "number of replicas of each entry"},
    {'A', "ack-quorum", BK_OPT_INT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.ack_quorum, .arg = "N",
	.help = "number of replicas that must acknowledge an entry"},
    {0, "digest", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, &given.digest,
	.arg = "NAME", .help = "entry checksum: crc32c, crc32, hmac or dummy"},
    {0, "split", BK_OPT_FLAG, BK_OPT_HIDDEN, &given.feed.framing.split,
	.help = "split input that exceeds the maximum entry size"},
    {0, "skip-empty", BK_OPT_FLAG, BK_OPT_HIDDEN,
	&given.feed.framing.skip_empty, .help = "do not store empty entries"},
    {0, "roll-size", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.roll_size, .arg = "SIZE",
	.help = "start a new ledger after SIZE bytes"},
    {0, "roll-time", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.roll_time, .arg = "TIME",
	.help = "start a new ledger after TIME"},
    {0, "reuse-ledger", BK_OPT_FLAG, BK_OPT_BRIEF, &given.reuse_ledger,
	.help = "continue the ledger of the previous run", .added = 5},
    {0, "keep-size", BK_OPT_SIZE, BK_OPT_RETENTION | BK_OPT_NONE | BK_OPT_BRIEF,
	&given.keep_size, .arg = "SIZE",
	.help = "a new log retains only the newest SIZE bytes"},
    {0, "keep-time", BK_OPT_TIME, BK_OPT_RETENTION | BK_OPT_NONE,
	&given.keep_time, .arg = "TIME",
	.help = "a new log retains entries only for TIME"},
    {0, "window", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN, &given.window,
	.arg = "N[,BYTES]", .help = "limit the entries and bytes in flight"},
    {0, "password-file", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.password_file, .arg = "FILE",
	.help = "read the ledger password from FILE",
	.env = "BK_PASSWORD_FILE"},
    BK_KEYRING_OPT(given.keyring_file, "encrypt entries with the key in FILE"),
    BK_COMMON_OPTS,
    BK_OPT_END,
};

static const char *const examples[] = {
    "seq 1 1000 | bk-add numbers",
    "bk-add -F app /var/log/app.log",
    "bk-add -F --match '/var/log/app/*.log' 'app.%h.%f'",
    NULL,
};

static const struct bk_program program = {
    .name = "bk-add",
    .usage = "[OPTION]... NAME|LEDGER [FILE]...",
    .purpose = "Store lines of input as entries of a replicated ledger.",
    .examples = examples,
    .opts = table,
};

/* Check that ensemble size >= write quorum >= ack quorum for the values that
 * were given. Omitted values stay 0 and get their defaults later. */
static void
parse_quorum(struct bk_ledger_params *p)
{
	p->ensemble_size = (int)given.ensemble;
	p->write_quorum = (int)given.write_quorum;
	p->ack_quorum = (int)given.ack_quorum;
	if (p->ensemble_size != 0 && p->write_quorum > p->ensemble_size)
		bk_usage("write quorum %d exceeds ensemble size %d",
		    p->write_quorum, p->ensemble_size);
	if (p->write_quorum != 0 && p->ack_quorum > p->write_quorum)
		bk_usage("ack quorum %d exceeds write quorum %d", p->ack_quorum,
		    p->write_quorum);
	if (p->ensemble_size != 0 && p->ack_quorum > p->ensemble_size)
		bk_usage("ack quorum %d exceeds ensemble size %d",
		    p->ack_quorum, p->ensemble_size);
}

static void
parse_ledger_params(struct bk_ledger_params *p)
{
	p->ledger_id = -1;
	parse_quorum(p);
	p->digest = BK_DIGEST_CRC32C;
	if (given.digest != NULL &&
	    bk_digest_parse(given.digest, &p->digest) == -1)
		bk_opt_invalid("digest", given.digest,
		    "is not crc32c, crc32, hmac or dummy");
}

static void
read_password(struct bk_ledger_params *p)
{
	char failed[512];
	enum bk_status status;
	bool got;

	status =
	    bk_password_read(given.password_file, &p->password, &got, failed);
	if (status == BK_OK)
		return;
	bk_log(BK_LOG_ERROR, "password file %s: %s", failed,
	    status == BK_ESYS ? strerror(errno) : bk_status_text(status));
	exit(status == BK_ESYS ? EX_NOINPUT : bk_status_exit(status));
}

/* Return the first operand with %h and %f replaced. */
static const char *
expand_name(const char *format, const char *file)
{
	static char name[BK_NAME_MAX + 1];
	const char *slash = file != NULL ? strrchr(file, '/') : NULL;

	if (strchr(format, '%') == NULL ||
	    (given.match == NULL && access(format, F_OK) == 0))
		return (format);
	if (!log_name_expand(format, slash != NULL ? slash + 1 : file, name))
		bk_usage("'%s' does not give a valid log name; it may contain "
			 "%%h, and %%f with one FILE or --match",
		    format);
	return (name);
}

/* Parse the target operand: a number is a ledger id, anything else a log
 * name. */
static void
parse_target(struct options *o, const char *target)
{
	struct bk_operand t;

	if (!bk_operand_parse(target, &t) && access(target, F_OK) == 0)
		bk_usage("'%s' is not a valid ledger id or log name; to store "
			 "this file, put a log name before it",
		    target);
	t = bk_operand_require(target);
	o->target = target;
	o->is_name = t.is_name;
	o->ledger_id = t.ledger_id;
}

/* Parse the first operand. `files` is the NULL-terminated list of the others. */
static void
parse_name(struct options *o, char **files)
{
	bool has_one = !given.journal && files[0] != NULL && files[1] == NULL;

	if (given.match == NULL) {
		parse_target(o,
		    expand_name(o->name_format, has_one ? *files : NULL));
		return;
	}
	if (*files == NULL && strstr(o->name_format, "%f") == NULL)
		bk_usage("with --match, the log name needs %%f, so that each "
			 "file has its own log");
	(void)expand_name(o->name_format, "file");
	o->target = o->name_format;
	o->is_name = true;
}

/* Reject command-line options that cannot apply to an existing ledger. The same
 * settings in a configuration file are ignored, because they are for new
 * ledgers. */
static void
reject_new_ledger_options(const struct options *o)
{
	static const char *const fixed[] = {"ensemble", "write-quorum",
	    "ack-quorum", "digest", "roll-size", "roll-time", "keep-size",
	    "keep-time", "reuse-ledger"};

	for (size_t i = 0; i < sizeof(fixed) / sizeof(*fixed); i++)
		if (bk_opt_find(&program, fixed[i])->origin == BK_FROM_LINE)
			bk_usage("--%s applies only to named logs; ledger %s "
				 "already has its settings",
			    fixed[i], o->target);
}

static void
check_target_options(const struct options *o)
{
	if (o->is_name)
		return;
	if (o->listen != NULL)
		bk_usage(
		    "--listen applies only to named logs; a ledger cannot be reopened");
	if (o->fence)
		bk_usage("--fence applies only to named logs; a ledger cannot "
			 "change its writer");
	if (o->wait != 0 || given.resume || given.follow)
		bk_usage("--wait, --resume and -F apply only to named logs; a "
			 "ledger cannot be reopened");
	reject_new_ledger_options(o);
}

/* Refuse the forms of patterns that other programs accept, and that would silently
 * match nothing. */
static void
check_pattern(const char *option, const char *pattern)
{
	if (strstr(pattern, "**") != NULL)
		bk_usage("--%s does not support '**'; write '*/' for each "
			 "level of directories",
		    option);
	if (fnmatch("*{*,*}*", pattern, 0) == 0)
		bk_usage("--%s does not support '{a,b}'; use *, ? and []",
		    option);
}

/* Return the pattern of an option, or NULL. */
static const char *
parse_pattern(const char *option, const struct bk_opt_list *list)
{
	if (list->n == 0)
		return (NULL);
	if (list->n > 1)
		bk_usage("--%s can be given only once; use a wider pattern, or "
			 "run one bk-add for each",
		    option);
	check_pattern(option, list->values[0]);
	return (list->values[0]);
}

static void
parse_excluded(struct options *o)
{
	o->excluded = given.excluded.values;
	o->nexcluded = given.excluded.n;
	for (size_t i = 0; i < o->nexcluded; i++) {
		if (given.match == NULL || *o->excluded[i] == '\0')
			bk_usage(
			    "--exclude needs a pattern, and applies only to --match");
		check_pattern("exclude", o->excluded[i]);
	}
}

/* Reject options that conflict with --resume and -F. These modes compute the
 * position in the file from the number and size of the stored entries, so each
 * line must become one entry. */
static void
parse_resume(struct options *o)
{
	static const char *const conflicts[] = {"message", "framed", "whole",
	    "raw", "skip-empty", "unacked"};
	const struct bk_input_spec *in = &o->feed.input;

	if (given.rotated != NULL &&
	    (*given.rotated == '\0' || (!given.resume && !given.follow)))
		bk_usage("--rotated needs a directory or pattern, and applies "
			 "only to --resume and -F");
	if (given.history &&
	    (given.journal || (!given.resume && !given.follow)))
		bk_usage(
		    "--history applies only to the files of --resume and -F");
	if (!given.resume && !given.follow) {
		if (given.match != NULL || given.journal)
			bk_usage("--match and --journal need --resume or -F");
		if (given.metrics != NULL && o->listen == NULL)
			bk_usage("--metrics needs --resume, -F or --listen");
		o->metrics = given.metrics;
		return;
	}
	for (size_t i = 0; i < sizeof(conflicts) / sizeof(*conflicts); i++)
		if (bk_opt_find(&program, conflicts[i])->origin == BK_FROM_LINE)
			bk_usage("--%s cannot be used with --resume or -F",
			    conflicts[i]);
	o->follow = given.follow && !given.dry_run;
	o->journal = given.journal;
	o->history = given.history;
	o->rotated = given.rotated;
	o->metrics = given.dry_run ? NULL : given.metrics;
	if (o->journal) {
		if (given.match != NULL || o->rotated != NULL || given.dry_run)
			bk_usage("--match, --rotated and -n cannot be used "
				 "with --journal");
		if (in->framing.time_format != NULL ||
		    in->framing.record_start != NULL)
			bk_usage(
			    "with --journal, --line-time and --multiline take no value, because the journal has its own times and records");
		journal_operands_parse(&o->operands, in->files, o->follow);
		return;
	}
	if ((o->resume = o->match = given.match) != NULL) {
		if (*o->match == '\0')
			bk_usage("--match needs a pattern");
		if (in->nfiles > 0)
			bk_usage(
			    "--match takes one log name and no FILE, but got '%s' and '%s'; "
			    "remove the extra word, or put the pattern in quotes",
			    o->target, in->files[0]);
		return;
	}
	if (in->nfiles != 1 || strcmp(in->files[0], "-") == 0)
		bk_usage("--resume and -F need exactly one FILE, and cannot "
			 "read standard input%s",
		    in->nfiles > 1 ? "; for several files, use --match" : "");
	o->resume = in->files[0];
}

/* Check the descriptor of --ready-fd, and return the one to write to and close,
 * or -1. */
static int
parse_ready_fd(void)
{
	int fd = (int)given.ready_fd, flags = fcntl(fd, F_GETFL);
	const char *main_pid = getenv("SYSTEMD_EXEC_PID");

	/* As a helper of another service, do not report that service as ready. */
	if (main_pid != NULL && strtol(main_pid, NULL, 10) != getpid())
		(void)unsetenv("NOTIFY_SOCKET");
	if (fd == -1)
		return (-1);
	if (given.match != NULL)
		bk_usage("--ready-fd applies to one log, so it cannot be used "
			 "with --match");
	if (flags == -1 || (flags & O_ACCMODE) == O_RDONLY)
		bk_usage("option --ready-fd: descriptor %d is not open for "
			 "writing",
		    fd);
	if (fd <= STDERR_FILENO)
		return (fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1));
	(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
	return (fd);
}

void
options_parse(struct options *o, int argc, char **argv)
{
	int first = bk_opt_parse(&program, argc, argv);

	memset(o, 0, sizeof(*o));
	o->listen =
	    listen_options_check(&given.listen, &program, argc - first > 1);
	if (first == argc)
		bk_usage("missing ledger id or log name");
	if (given.host != NULL && !host_set_name(given.host))
		bk_opt_invalid("host", given.host,
		    "is not a host name; use up to 64 letters, digits, '.', '_' and '-'");
	given.match = parse_pattern("match", &given.matches);
	given.rotated = parse_pattern("rotated", &given.rotations);
	parse_excluded(o);
	o->ready_fd = parse_ready_fd();
	o->argv = argv;
	o->name_format = argv[first];
	parse_name(o, argv + first + 1);
	o->feed = (struct bk_ingest_spec){
	    .target = o->target,
	    .what = "entries stored",
	    .input.item = "entry",
	    .input.files = (const char *const *)(argv + first + 1),
	    .input.nfiles = (size_t)(argc - first - 1),
	};
	bk_ingest_configure(&given.feed,
	    given.keyring_file != NULL ? BK_PAYLOAD_MAX - BK_ENCRYPT_OVERHEAD :
					 BK_PAYLOAD_MAX,
	    TOKENS, &o->feed);
	o->feed.input.framing.suggests_container = o->listen == NULL;
	if (o->listen != NULL && o->listen->with_sender)
		o->feed.input.framing.max -= SENDER_PREFIX_MAX;
	if (given.feed.framing.container &&
	    (given.journal || o->feed.input.framing.how != BK_FRAME_DELIM))
		bk_usage(
		    "--container cannot be used with -m, -r, -w, --raw or --journal");
	o->wait = (given.follow || o->listen != NULL) && given.wait == NULL ?
	    BK_FOREVER :
	    bk_opt_wait(given.wait);
	parse_resume(o);
	/* The entries in flight may have to be sent to the log's next ledger. */
	o->feed.keep |= o->is_name;
	o->fence = given.fence;
	o->reuse_ledger = given.reuse_ledger && !o->journal;
	if (o->journal || given.feed.framing.raw != NULL)
		bk_opt_warn_ignored((const char *[]){"reuse-ledger", NULL},
		    o->journal ? "with --journal" : "with --raw");
	o->dry_run = given.dry_run;
	o->roll_size = given.roll_size;
	o->roll_time = given.roll_time;
	o->keep_size = given.keep_size;
	o->keep_time = given.keep_time;
	o->has_keep_size =
	    bk_opt_find(&program, "keep-size")->origin == BK_FROM_LINE;
	o->has_keep_time =
	    bk_opt_find(&program, "keep-time")->origin == BK_FROM_LINE;
	if (given.window != NULL)
		bk_window_configure(given.window, &o->window_entries,
		    &o->window_bytes);
	parse_ledger_params(&o->params);
	bk_ingest_save_at_exit(o->dry_run ? NULL : &o->feed);
	read_password(&o->params);
	o->params.keyring = bk_keyring_load(given.keyring_file);
	bk_ingest_save_at_exit(NULL);
	check_target_options(o);
}

void
options_fini(struct options *o)
{
	bk_format_free(o->feed.format);
	bk_framing_fini(&o->feed.input.framing);
	journal_operands_fini(&o->operands);
}
