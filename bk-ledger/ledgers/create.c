/*
 * create.c - "bk-ledger create": creates an empty ledger for bk-add and prints
 * its id, or creates a named log with its own settings.
 */
#include "bk-ledger/common/command/command.h"
#include "bk-ledger/common/command/connection.h"
#include "bk-ledger/common/command/operand.h"
#include "bk-ledger/ledgers/set.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "client/ledger/writer/writer.h"
#include "config/keys/password.h"
#include "config/opt/common.h"
#include "connect/rights.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static struct {
	int64_t ensemble, write, ack, id;
	const char *digest, *password_file;
	struct bk_opt_list properties;
	struct log_settings settings;
	bool dry_run;
} opt = {.id = -1, .digest = "crc32c"};

/* Convert the --property options to an array of custom metadata. The caller
 * frees it with free_properties(). */
static struct bk_custom *
parse_properties(void)
{
	struct bk_custom *c;
	size_t i;

	for (i = 0; i < opt.properties.n; i++) {
		const char *text = opt.properties.values[i];

		if (text[0] == '=' || strchr(text, '=') == NULL)
			bk_usage("property '%s' is not KEY=VALUE", text);
	}
	c = xcalloc(opt.properties.n + 1, sizeof(*c));
	for (i = 0; i < opt.properties.n; i++) {
		char *text = xstrdup(opt.properties.values[i]), *eq;

		eq = text + strcspn(text, "=");
		*eq = '\0';
		c[i].key = text;
		c[i].value = (uint8_t *)eq + 1;
		c[i].len = strlen(eq + 1);
	}
	return (c);
}

static void
free_properties(struct bk_custom *c)
{
	size_t i;

	for (i = 0; c != NULL && i < opt.properties.n; i++)
		/* This also frees the value, which is in the same allocation as
		 * the key. */
		free(c[i].key);
	free(c);
}

static void
ignore_acked(void *arg, int64_t last)
{
	(void)arg;
	(void)last;
}

static void
ignore_writable(void *arg)
{
	(void)arg;
}

static void
ignore_failed(void *arg, enum bk_status status)
{
	(void)arg;
	(void)status;
}

static int
create_ledger(struct bk_runtime *s, struct bk_ledger_params *p)
{
	static const struct bk_writer_events events = {.acked = ignore_acked,
	    .writable = ignore_writable,
	    .failed = ignore_failed};
	struct bk_writer *w;
	const char *name = "";
	enum bk_status status;
	int code;

	for (size_t i = 0; i < p->ncustom; i++)
		if (strcmp(p->custom[i].key, BK_NAME_KEY) == 0)
			name = (const char *)p->custom[i].value;
	if ((code = bk_require_new_ledger(s, name)) != EX_OK)
		return (code);
	if ((status = bk_writer_create(&s->client, p, &events, NULL, &w)) !=
	    BK_OK) {
		bk_log(BK_LOG_ERROR, "cannot create a ledger: %s",
		    bk_runtime_status_text(s, status));
		return (bk_status_exit(status));
	}
	(void)printf("%" PRId64 "\n", bk_writer_ledger(w));
	bk_writer_free(w);
	return (EX_OK);
}

static int
create_named_log(struct bk_runtime *s, const char *name,
    const struct bk_ledger_params *p)
{
	struct bk_chain chain;
	enum bk_status status;
	int code = bk_require_log_state(s, name);

	if (code != EX_OK)
		return (code);
	memset(&chain, 0, sizeof(chain));
	chain.state = BK_CHAIN_ENDED;
	/* The defaults are not stored, because they change as the cluster grows. */
	if (opt.ensemble != 0 || opt.write != 0 || opt.ack != 0) {
		chain.ensemble_size = p->ensemble_size;
		chain.write_quorum = p->write_quorum;
		chain.ack_quorum = p->ack_quorum;
		chain.allow_degraded = p->allow_degraded;
	}
	log_settings_apply(&opt.settings, &chain);
	if ((status = bk_named_log_create(&s->tree, name, &chain, &chain.id)) !=
	    BK_OK)
		return (bk_runtime_fail(status, "%s", name));
	(void)printf("%s\n", name);
	return (EX_OK);
}

static void
check_quorum(const struct bk_runtime *s, struct bk_ledger_params *p)
{
	p->ensemble_size = (int)opt.ensemble;
	p->write_quorum = (int)opt.write;
	p->ack_quorum = (int)opt.ack;
	bk_runtime_quorum(s, p);
	if (bk_ledger_params_check(p) != BK_OK)
		bk_usage("invalid quorum -E %d -W %d -A %d; expected %d >= E "
			 ">= W >= A >= 1",
		    p->ensemble_size, p->write_quorum, p->ack_quorum,
		    BK_ENSEMBLE_MAX);
}

static int
create(const char *name)
{
	/* The quorum is first checked before the cluster's defaults are known.
	 * Defaults never make it invalid, so these stand in for them. */
	static const struct bk_runtime any = {
	    .client = {.ensemble_size = 1, .write_quorum = 1, .ack_quorum = 1}};
	struct bk_ledger_params p = {.ledger_id = opt.id};
	struct bk_custom *properties;
	struct bk_runtime *s;
	bool has_password;
	enum bk_status status;
	int code = EX_OK;

	check_quorum(&any, &p);
	if (bk_digest_parse(opt.digest, &p.digest) != 0)
		bk_opt_invalid("digest", opt.digest,
		    "is not crc32c, crc32, hmac or dummy");
	status =
	    bk_password_read(opt.password_file, &p.password, &has_password);
	if (status != BK_OK)
		return (bk_status_exit(status));
	p.custom = properties = parse_properties();
	p.ncustom = opt.properties.n;
	s = connect_cluster(opt.dry_run ? NEED_STORE : NEED_WRITABLE_CLUSTER);
	if (!opt.dry_run) {
		check_quorum(s, &p);
		code = name != NULL ? create_named_log(s, name, &p) :
				      create_ledger(s, &p);
	}
	free_properties(properties);
	return (code);
}

int
command_create(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger create",
	    "bk-ledger create -E 3 -W 3 -A 2 --digest hmac",
	    "bk-ledger create --roll-size 1G mylog", NULL};
	struct bk_opt opts[] = {
	    QUORUM_OPTS(opt, BK_OPT_CONFIG),
	    {0, "digest", BK_OPT_TEXT, BK_OPT_CONFIG, .value = &opt.digest,
		.arg = "TYPE",
		.help = "entry checksum: crc32c, crc32, hmac or dummy"},
	    BK_PASSWORD_OPT(opt.password_file),
	    {0, "property", BK_OPT_LIST, .value = &opt.properties,
		.arg = "KEY=VALUE",
		.help = "add custom ledger metadata (repeatable)"},
	    {0, "id", BK_OPT_INT, .value = &opt.id, .arg = "ID",
		.help = "use this ledger id instead of the next free one",
		.max = INT64_MAX},
	    SETTINGS_OPTS(opt.settings),
	    {'n', "dry-run", BK_OPT_FLAG, .value = &opt.dry_run,
		.help = "check the options, but create nothing"},
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "create",
	    .usage = "[OPTION...] [NEW-NAME]",
	    .purpose = "create an empty ledger and print its id, or create a "
		       "named log",
	    .examples = examples,
	    .opts = opts};
	int i = bk_opt_parse(&program, argc, argv);

	if (argc - i > 1)
		bk_usage("expected at most one log name");
	if (i < argc && !bk_operand_require(argv[i]).is_name)
		bk_usage("'%s' is not a log name; use --id to choose a ledger "
			 "id",
		    argv[i]);
	if (i < argc)
		bk_opt_warn_ignored((const char *[]){"id", "property", "digest",
					"password-file", NULL},
		    "on a named log");
	else
		bk_opt_warn_ignored((const char *[]){"roll-size", "roll-time",
					"keep-size", "keep-time", "keep-count",
					NULL},
		    "without the name of a log");
	return (create(i < argc ? argv[i] : NULL));
}
