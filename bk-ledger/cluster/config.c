/*
 * config.c - "bk-ledger config": validates the settings of all programs, and
 * prints each one with its effective value and the source of that value.
 */
#include "bk-ledger/cluster/config_check.h"
#include "bk-ledger/common/command/command.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-ledger/common/command/rows.h"
#include "config/keys/trust_config.h"
#include "config/opt/common.h"
#include "config/opt/config_table.h"
#include "connect/local.h"
#include "daemon/process/memory_limit.h"
#include "daemon/settings/clash.h"
#include "daemon/settings/guards.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

static struct {
	struct rows_style style;
} opt;

static const struct rows_column columns[] = {
    {'n', "setting", false, false},
    {'v', "value", false, false},
    {'w', "origin", false, false},
    {'P', "programs", false, true},
    {'e', "effect", false, true},
};

/* The effective value of each setting, in the order of bk_settings. */
static struct effective_value {
	char value[1024];
	/* Where the value was set, or "" if it is the default. */
	char where[1024];
	int64_t number;
} found[BK_SETTINGS_MAX];

static int exit_status;

static struct effective_value *
effective_of(const char *name)
{
	return (&found[bk_setting_find(name) - bk_settings]);
}

static void
check_value(const struct bk_setting *s, const struct bk_config_line *line,
    int64_t *number)
{
	const char *why = config_check(s, line, number);

	if (why != NULL) {
		bk_log(BK_LOG_ERROR, "%s: %s: %s", line->where, s->name, why);
		exit_status = EX_CONFIG;
	}
}

/* Validate a value and record it, replacing a value of lower precedence. */
static void
record_value(const struct bk_setting *s, const struct bk_config_line *line)
{
	struct effective_value *f = &found[s - bk_settings];

	check_value(s, line, &f->number);
	(void)snprintf(f->value, sizeof(f->value), "%s",
	    line->value != NULL ? line->value : "");
	(void)snprintf(f->where, sizeof(f->where), "%s", line->where);
}

static void
record_entry(const struct bk_config_entry *e)
{
	const struct bk_setting *s = e->setting;
	const char *where = e->line.where;
	size_t file_len = (size_t)(strrchr(where, ':') - where);
	const struct effective_value *f = &found[s - bk_settings];
	int64_t number;

	if (*e->scope != '\0') {
		check_value(s, &e->line, &number);
		return;
	}
	if (s->kind != BK_OPT_LIST && !bk_config_is_credential(s) &&
	    strncmp(f->where, where, file_len + 1) == 0)
		bk_log(BK_LOG_WARNING,
		    "%s: %s: overrides the value at %s; remove one of the lines",
		    where, s->name, f->where);
	record_value(s, &e->line);
}

static void
check_order(const char *smaller, const char *larger)
{
	const struct effective_value *a = effective_of(smaller),
				     *b = effective_of(larger);

	if (b->number == 0 || a->number <= b->number)
		return;
	bk_log(BK_LOG_ERROR, "%s: %s: must not exceed %s, which is %s at %s",
	    a->where, smaller, larger, b->value, b->where);
	exit_status = EX_CONFIG;
}

/* Check the settings whose valid range depends on other settings. */
static void
check_combinations(void)
{
	const struct effective_value *memory = effective_of("memory");

	check_order("ack-quorum", "write-quorum");
	check_order("ack-quorum", "ensemble");
	check_order("write-quorum", "ensemble");
	/* A bookie needs more memory than the other programs. A value below the
	 * bookie's minimum is an error if a data or journal directory is
	 * configured, because the configuration is then meant for a bookie.
	 * Otherwise it is only a warning. */
	if (memory->number != 0 && memory->number < BK_BOOKIE_MEMORY_MIN) {
		bk_log(bk_config_has_bookie() ? BK_LOG_ERROR : BK_LOG_WARNING,
		    "%s: memory: a bookie needs at least %d MiB", memory->where,
		    BK_BOOKIE_MEMORY_MIN >> 20);
		if (bk_config_has_bookie())
			exit_status = EX_CONFIG;
	}
}

static bool
is_enabled(const char *flag)
{
	const struct effective_value *f = effective_of(flag);
	bool value = f->where[0] != '\0';
	const char *why;

	if (f->value[0] != '\0' && bk_parse_bool(f->value, &value, &why) == -1)
		return (false);
	return (value);
}

static bool
is_unreadable(const char *path)
{
	return (path != NULL && access(path, R_OK) == -1);
}

/* Warn about the key, peers and TLS settings as the daemons do. Their files may
 * be readable only by the daemons' user, or exist only on another machine, so
 * an unreadable file is not a mistake. */
static void
check_guards(void)
{
	struct bk_guards guards = {.daemon = BK_GUARDS_ANY};
	struct bk_common settings = bk_common;
	struct bk_trust *trust;

	if (bk_config_has_bookie()) {
		guards.daemon = BK_GUARDS_BOOKIE;
		settings.tls.only = is_enabled("tls-only");
		settings.tls.client_auth = is_enabled("tls-client-auth");
		if (effective_of("advertise")->where[0] != '\0')
			guards.advertise = effective_of("advertise")->value;
	}
	if (is_unreadable(settings.key_file) ||
	    is_unreadable(settings.peers_file) ||
	    is_unreadable(settings.tls.cert) ||
	    is_unreadable(settings.tls.key) || is_unreadable(settings.tls.ca)) {
		bk_log(BK_LOG_INFO,
		    "not checking the key, peers and TLS files, because one is unreadable");
		return;
	}
	trust = bk_trust_config_load(&settings, BK_LOG_WARNING);
	if (trust != NULL)
		(void)bk_guards_check(&guards, trust, BK_LOG_WARNING);
	bk_trust_close(trust);
}

static const struct {
	const char *setting, *variable;
} variables[] = {
    {"cluster", "BK_CLUSTER"},
    {"hub", "HUB"},
    {"password-file", "BK_PASSWORD_FILE"},
};

static const char *
variable_of(const char *setting)
{
	size_t i;

	for (i = 0; i < sizeof(variables) / sizeof(variables[0]); i++)
		if (strcmp(variables[i].setting, setting) == 0)
			return (variables[i].variable);
	return (NULL);
}

static int64_t
default_memory(void)
{
	bool is_local = effective_of("cluster")->where[0] == '\0';

	return (bk_memory_default(is_local ? BK_LOCAL_DAEMONS : 1));
}

/* Print the default value of a setting. For "cluster", the default is computed
 * from the user's state directory, and for "memory" from the limit of this
 * process's cgroup. */
static void
put_builtin(struct rows *o, const struct bk_setting *s)
{
	char *dir = NULL, *text = NULL;

	if (strcmp(s->name, "cluster") == 0 && (dir = bk_local_dir()) != NULL)
		xasprintf(&text, "local:%s/store", dir);
	if (strcmp(s->name, "memory") == 0)
		xasprintf(&text, "%lldM", (long long)(default_memory() >> 20));
	rows_text(o, 'v', text != NULL ? text : s->builtin);
	free(text);
	free(dir);
}

/* Return the command-line value of the setting `name` as text, or NULL if it
 * was not given there. Only string and size options are supported. The result
 * is valid until the next call. */
static const char *
command_line_value(const struct bk_program *p, const char *name)
{
	static char size[sizeof("-9223372036854775808")];
	const struct bk_opt *o = bk_opt_find(p, name);

	if (o == NULL || o->origin != BK_FROM_LINE)
		return (NULL);
	if (o->kind != BK_OPT_SIZE)
		return (*(const char *const *)o->value);
	(void)snprintf(size, sizeof(size), "%lld",
	    (long long)*(const int64_t *)o->value);
	return (size);
}

/* Read all sources of settings, from the lowest precedence to the highest. */
static void
collect(const struct bk_program *p)
{
	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next)
		record_entry(e);
	for (const struct bk_setting *s = bk_settings; s->name != NULL; s++) {
		const char *variable = variable_of(s->name);
		struct bk_config_line line = {s->name,
		    command_line_value(p, s->name), NULL, "command line"};

		if (line.value != NULL ||
		    (variable != NULL && bk_config_variable(variable, &line)))
			record_value(s, &line);
	}
}

static void
put_value(struct rows *o, const struct bk_setting *s, const char *value,
    const char *where)
{
	rows_text(o, 'n', s->name);
	if (where[0] != '\0') {
		rows_text(o, 'v', value);
		rows_text(o, 'w', where);
	} else {
		put_builtin(o, s);
		rows_text(o, 'w', "built in");
	}
	rows_text(o, 'P', s->programs);
	rows_text(o, 'e', s->effect);
	rows_emit(o);
}

/* A setting that may be repeated gets a row for each value that is in effect. */
static void
put_setting(struct rows *o, const struct bk_setting *s)
{
	const struct effective_value *f = &found[s - bk_settings];
	const struct bk_config_entry *e =
	    s->kind == BK_OPT_LIST ? bk_config_next("", s->name, NULL) : NULL;

	if (e == NULL)
		put_value(o, s, f->value, f->where);
	for (; e != NULL; e = bk_config_next("", s->name, e))
		put_value(o, s, e->line.value, e->line.where);
}

/* Print the lines that apply to one program, under their full names. */
static void
put_scoped(struct rows *o)
{
	char name[256];

	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next) {
		if (*e->scope == '\0')
			continue;
		(void)snprintf(name, sizeof(name), "%s.%s", e->scope,
		    e->setting->name);
		rows_text(o, 'n', name);
		rows_text(o, 'v', e->line.value != NULL ? e->line.value : "");
		rows_text(o, 'w', e->line.where);
		rows_text(o, 'P', e->scope);
		rows_text(o, 'e', e->setting->effect);
		rows_emit(o);
	}
}

int
command_config(int argc, char **argv)
{
	static const char *const examples[] = {"bk-ledger config",
	    "bk-ledger config -J | jq -r .setting",
	    "bk-ledger config -C ./config", NULL};
	struct bk_opt opts[] = {
	    ROWS_OPTS(opt.style),
	    BK_COMMON_OPTS,
	    BK_OPT_END,
	};
	struct bk_program program = {.name = "bk-ledger",
	    .command = "config",
	    .usage = "[OPTION...]",
	    .purpose = "validate settings and show where they come from",
	    .examples = examples,
	    .opts = opts};
	const struct bk_setting *s;
	struct rows *o;

	/* Keep bk_opt_parse() from reading these options from configuration
	 * files, because it would exit at the first invalid value. collect()
	 * checks the lines instead and reports every invalid value. */
	for (struct bk_opt *own = opts; own->name != NULL; own++)
		if (own->kind != BK_OPT_TEXT ||
		    own->value == &bk_common.compression)
			own->flags &= ~(unsigned)BK_OPT_CONFIG;
	if (bk_opt_parse(&program, argc, argv) != argc)
		bk_usage("config takes no operands");
	collect(&program);
	check_combinations();
	check_guards();
	if (bk_clashes_report(NULL, BK_LOG_ERROR) > 0)
		exit_status = EX_CONFIG;
	o = rows_open(columns, sizeof(columns) / sizeof(columns[0]),
	    &opt.style);
	for (s = bk_settings; s->name != NULL; s++)
		put_setting(o, s);
	put_scoped(o);
	return (rows_close(o, exit_status));
}
