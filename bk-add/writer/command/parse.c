/* parse.c - the options of the writer, and the checks that all four programs make. */
#include "bk-add/writer/command/parse.h"

#include "base/log/log.h"
#include "base/no_memory.h"
#include "base/xalloc.h"
#include "bk-add/writer/conf/host.h"
#include "bk-add/writer/conf/log_name.h"
#include "bk-add/writer/record/service.h"
#include "bk-add/writer/rules/line_rules.h"
#include "config/keys/keyring_file.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "config/opt/complete.h"
#include "config/opt/config.h"
#include "connect/operand.h"
#include "daemon/conn/inetd.h"
#include "loop/listen/listen.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

#define TOKENS "lesSRn"
#define OPTIONS_MAX 64
#define LIMIT (BK_OPT_CONFIG | BK_OPT_RETENTION | BK_OPT_NONE)

struct given given = {.ready_fd = -1};

static const struct bk_opt writer_table[] = {
    {0, "host", BK_OPT_TEXT, BK_OPT_CONFIG | BK_OPT_BRIEF, &given.host,
	.arg = "NAME",
	.help = "use NAME as the host name in %h and in positions"},
    {0, "fence", BK_OPT_FLAG, BK_OPT_BRIEF, &given.fence,
	.help = "take over a named log from its current writer"},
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
    {0, "roll-size", BK_OPT_SIZE, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.roll_size, .arg = "SIZE",
	.help = "start a new ledger after SIZE bytes"},
    {0, "roll-time", BK_OPT_TIME, BK_OPT_CONFIG | BK_OPT_HIDDEN,
	&given.roll_time, .arg = "TIME",
	.help = "start a new ledger after TIME"},
    {0, "keep-size", BK_OPT_SIZE, LIMIT | BK_OPT_BRIEF, &given.keep_size,
	.arg = "SIZE", .help = "a new log retains only the newest SIZE bytes"},
    {0, "keep-time", BK_OPT_TIME, LIMIT, &given.keep_time, .arg = "TIME",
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

/* Return `p` with the writer's options added to its table. */
static const struct bk_program *
whole_program(const struct bk_program *p)
{
	static struct bk_opt table[OPTIONS_MAX];
	static struct bk_program whole;
	size_t n = 0;

	while (p->opts[n].name != NULL)
		n++;
	assert(n * sizeof(*table) + sizeof(writer_table) <= sizeof(table));
	memcpy(table, p->opts, n * sizeof(*table));
	memcpy(table + n, writer_table, sizeof(writer_table));
	whole = *p;
	whole.opts = table;
	return (&whole);
}

char **
command_parse(const struct bk_program *p, struct options *o, int argc,
    char **argv)
{
	bk_inetd_begin_receiver(p->name);
	/* All four programs obey the settings of bk-add. */
	bk_config_set_self("bk-add");
	bk_no_memory_set_handler(bk_out_of_memory);
	bk_complete_set_source(bk_complete_from_store);
	*o = (struct options){.argv = argv};
	return (argv + bk_opt_parse(whole_program(p), argc, argv));
}

char **
command_read(const struct bk_program *p, struct options *o, int argc,
    char **argv)
{
	service_watch(whole_program(p), argc, argv);
	return (command_parse(p, o, argc, argv));
}

bool
command_has_option(const char *name)
{
	return (bk_opt_exists(name) && bk_opt_origin_of(name) == BK_FROM_LINE);
}

/* The functions below find the log. */

static void
set_host(void)
{
	if (given.host != NULL && !host_set_name(given.host))
		bk_opt_invalid("host", given.host,
		    "is not a host name; use up to 64 letters, digits, '.', '_' and '-'");
}

/* Return the first operand with %h and %f replaced. */
static const char *
expand_name(const struct options *o, const char *file)
{
	const char *format = o->name_format;
	static char name[BK_NAME_MAX + 1];
	const char *slash = file != NULL ? strrchr(file, '/') : NULL;

	if (strchr(format, '%') == NULL ||
	    (!o->has_many_logs && access(format, F_OK) == 0))
		return (format);
	if (!log_name_expand(format, slash != NULL ? slash + 1 : file, name))
		bk_usage("'%s' does not give a valid log name; it may contain "
			 "%%h, and %%f %s",
		    format, o->source == NULL ? "with one FILE" : "in bk-ship");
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

/* The run closes o->ready_fd, so a standard descriptor is duplicated. */
static void
set_ready_fd(struct options *o)
{
	int fd = (int)given.ready_fd, flags = fcntl(fd, F_GETFL);
	const char *main_pid = getenv("SYSTEMD_EXEC_PID");

	/* As a helper of another service, do not report that service as ready. */
	if (main_pid != NULL && strtol(main_pid, NULL, 10) != getpid())
		(void)unsetenv("NOTIFY_SOCKET");
	if ((o->ready_fd = fd) == -1)
		return;
	if (o->has_many_logs)
		bk_usage(
		    "--ready-fd applies to one log, so it cannot be used with several files");
	if (flags == -1 || (flags & O_ACCMODE) == O_RDONLY)
		bk_usage("option --ready-fd: descriptor %d is not open for "
			 "writing",
		    fd);
	if (fd <= STDERR_FILENO)
		o->ready_fd = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
	else
		(void)fcntl(fd, F_SETFD, FD_CLOEXEC);
}

void
command_set_target(struct options *o, const char *name, const char *file)
{
	set_host();
	set_ready_fd(o);
	o->name_format = name;
	if (!o->has_many_logs) {
		parse_target(o, expand_name(o, file));
		return;
	}
	(void)expand_name(o, "file");
	o->target = o->name_format;
	o->is_name = true;
}

static void
set_feed(struct options *o, char **files)
{
	size_t max = BK_PAYLOAD_MAX -
	    (given.keyring_file != NULL ? BK_ENCRYPT_OVERHEAD : 0);
	bool is_lasting = given.follow || o->has_senders;

	o->feed = (struct bk_ingest_spec){
	    .target = o->target,
	    .what = "entries stored",
	    .input.item = "entry",
	    .input.files = (const char *const *)files,
	};
	while (files[o->feed.input.nfiles] != NULL)
		o->feed.input.nfiles++;
	bk_ingest_configure(&given.feed, max, TOKENS, &o->feed);
	o->feed.input.framing.suggests_container = !o->has_senders;
	if (given.feed.framing.container &&
	    o->feed.input.framing.how != BK_FRAME_DELIM)
		bk_usage("--container cannot be used with -m, -r, -w or --raw");
	o->wait = is_lasting && given.wait == NULL ? BK_FOREVER :
						     bk_opt_wait(given.wait);
	o->has_wait = given.wait != NULL;
	/* The entries in flight may have to be sent to the log's next ledger. */
	o->feed.keep |= o->is_name;
	rules_configure(&given.omit, &given.mask, &o->feed.input.framing);
}

void
command_configure_input(struct options *o, char **files)
{
	service_unwatch();
	set_feed(o, files);
}

/* The functions below describe new ledgers. */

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
	bool got;
	enum bk_status status =
	    bk_password_read(given.password_file, &p->password, &got);

	if (status != BK_OK)
		exit(status == BK_ESYS ? EX_NOINPUT : bk_status_exit(status));
}

static bool
is_unset(const char *name)
{
	return (
	    bk_opt_exists(name) && bk_opt_origin_of(name) == BK_FROM_DEFAULT);
}

/* The settings do not limit archives and whole files, which may be the only copy. */
static void
set_limits(struct options *o)
{
	bool uses_settings =
	    given.feed.framing.raw == NULL && !given.feed.framing.whole;

	o->has_keep_size = command_has_option("keep-size");
	o->has_keep_time = command_has_option("keep-time");
	o->keep_size = o->has_keep_size || uses_settings ? given.keep_size : 0;
	o->keep_time = o->has_keep_time || uses_settings ? given.keep_time : 0;
	o->inherits_keep_size = uses_settings && is_unset("keep-size");
	o->inherits_keep_time = uses_settings && is_unset("keep-time");
}

void
command_finish(struct options *o, char **files)
{
	set_feed(o, files);
	if (given.dry_run)
		service_unwatch();
	o->dry_run = given.dry_run;
	o->follow = given.follow && !given.dry_run;
	o->linger = o->follow || o->has_senders ? given.linger : 0;
	if (!given.follow && !o->has_senders)
		bk_opt_warn_ignored((const char *[]){"linger", NULL},
		    "without -F");
	o->metrics = given.dry_run ? NULL : given.metrics;
	o->fence = given.fence;
	o->reuse_ledger = given.reuse_ledger;
	o->roll_size = given.roll_size;
	o->roll_time = given.roll_time;
	set_limits(o);
	if (given.window != NULL)
		bk_window_configure(given.window, &o->window_entries,
		    &o->window_bytes);
	parse_ledger_params(&o->params);
	bk_ingest_save_at_exit(o->dry_run ? NULL : &o->feed);
	read_password(&o->params);
	o->params.keyring = bk_keyring_load(given.keyring_file);
	bk_ingest_save_at_exit(NULL);
	/* Tell systemd that the command line is valid, if the unit asks for that. */
	if (getenv("BK_ADD_NOTIFY") != NULL)
		bk_notify("READY=1");
}

void
command_configure(struct options *o, const char *name, const char *file,
    char **files)
{
	if (given.feed.framing.null && given.feed.framing.delim != NULL)
		bk_usage("options -0 and -d are mutually exclusive");
	command_set_target(o, name, file);
	if (!o->is_name)
		bk_usage(
		    "'%s' is a ledger id, but %s needs a log name, because a "
		    "ledger cannot be reopened",
		    o->target, bk_log_program());
	command_finish(o, files);
}

void
options_fini(struct options *o)
{
	bk_format_free(o->feed.format);
	bk_framing_fini(&o->feed.input.framing);
}
