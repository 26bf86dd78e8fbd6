/* config_table.c - loads the configuration files, and decides which of their
 * lines apply to a program. */
#include "config/opt/config_table.h"

#include "base/file/access_error.h"
#include "base/log/log.h"
#include "base/text/text.h"
#include "config/opt/common.h"
#include "config/opt/opt_impl.h"
#include "config/opt/profile.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define INSTANCE_PREFIX "bk-bookied@"
#define SERVER_CONFIG "/etc/bk/" BK_SERVER_KEYS "/config"
#define CLIENT_CONFIG "/etc/bk/" BK_CLIENT_KEYS "/config"

struct loading {
	const struct bk_config_entry **tail;
	enum bk_opt_origin origin;
	bool is_system, skips_unknown;
};

/* Return whether the space-separated `list` contains the first `len` bytes of
 * `word`. */
static bool
has_word(const char *list, const char *word, size_t len)
{
	for (size_t n; *list != '\0'; list += n + (list[n] == ' '))
		if ((n = strcspn(list, " ")) == len &&
		    strncmp(list, word, len) == 0)
			return (true);
	return (false);
}

/* Return why the setting cannot have this scope, or NULL. */
static const char *
check_scope(const char *scope, const struct bk_setting *s)
{
	static const char all[] =
	    "bk-add bk-read bk-ledger bk-bookied bk-gate hub-pub hub-sub hub-relay";
	size_t len = strcspn(scope, "@");

	if (has_word("bk-ship bk-journal bk-listen", scope, len))
		return (
		    "this program uses the settings of bk-add; write bk-add before the dot");
	if (has_word("bk-web", scope, len))
		return (
		    "this program runs bk-read and bk-ledger; write those names before the dot");
	if (!has_word(all, scope, len) ||
	    (scope[len] == '@' &&
		(strncmp(scope, INSTANCE_PREFIX, len + 1) != 0 ||
		    scope[len + 1] == '\0')))
		return ("unknown program before the dot; expected a name such "
			"as bk-bookied, bk-bookied@INSTANCE or hub-relay");
	if (strcmp(s->programs, "all") != 0 &&
	    !has_word(s->programs, scope, len))
		return ("the program does not have this setting");
	return (NULL);
}

bool
bk_config_is_credential(const struct bk_setting *s)
{
	return (has_word("auth-file key-file", s->name, strlen(s->name)));
}

/* Return whether the entry names credentials that the user may not read, and an earlier
 * line of the same configuration file offers others. */
static bool
is_for_other_users(const struct bk_config_entry *e)
{
	const char *where = e->line.where;

	if (!bk_config_is_credential(e->setting) || e->line.value == NULL)
		return (false);
	for (const struct bk_config_entry *o = bk_config_entries(); o != NULL;
	     o = o->next)
		if (o->setting == e->setting &&
		    strcmp(o->scope, e->scope) == 0 &&
		    strncmp(o->line.where, where,
			(size_t)(strrchr(where, ':') - where) + 1) == 0)
			return (faccessat(AT_FDCWD,
				    bk_opt_expand_home(e->line.value), R_OK,
				    AT_EACCESS) == -1 &&
			    errno == EACCES);
	return (false);
}

static int
append(void *arg, const struct bk_config_line *line, const char **why)
{
	struct loading *l = arg;
	const char *dot = strrchr(line->name, '.');
	const char *name = dot != NULL ? dot + 1 : line->name;
	const struct bk_setting *s = bk_setting_find(name);
	struct bk_config_entry *e;
	char scope[128] = "";

	if (s == NULL) {
		*why = bk_setting_unknown(name);
		return (l->skips_unknown ? 0 : -1);
	}
	if (dot != NULL) {
		(void)snprintf(scope, sizeof(scope), "%.*s",
		    (int)(dot - line->name), line->name);
		if ((*why = check_scope(scope, s)) != NULL)
			return (l->skips_unknown ? 0 : -1);
	}
	if ((e = bk_opt_allocate(sizeof(*e))) == NULL) {
		*why = "out of memory";
		return (-1);
	}
	*e = (struct bk_config_entry){.setting = s,
	    .scope = bk_opt_keep(scope),
	    .line = {bk_opt_keep(line->name), bk_opt_keep(line->value),
		bk_opt_keep(line->literal), bk_opt_keep(line->where)},
	    .origin = l->origin,
	    .is_system = l->is_system};
	if (is_for_other_users(e)) {
		if (dot == NULL && strcmp(s->name, "key-file") == 0)
			bk_access_skip_key(bk_opt_expand_home(e->line.value));
		return (0);
	}
	*l->tail = e;
	l->tail = &e->next;
	return (0);
}

static int
read_file(struct loading *l, const char *path, bool is_required)
{
	char why[PATH_MAX + 256];

	if (bk_config_read(path, append, l, why, sizeof(why)) == 0 ||
	    (errno == ENOENT && !is_required))
		return (0);
	bk_log(BK_LOG_ERROR, "%s", why);
	return (-1);
}

static bool
may_exist(const char *path)
{
	return (access(path, F_OK) == 0 || errno == EACCES);
}

/* Return whether the lines so far select an embedded store that the user may not enter. */
static bool
has_closed_store(void)
{
	static const char prefix[] = "local:/";
	const struct bk_config_entry *e = bk_config_next("", "cluster", NULL);

	return (e != NULL &&
	    strncmp(e->line.value, prefix, strlen(prefix)) == 0 &&
	    faccessat(AT_FDCWD, strchr(e->line.value, '/'), X_OK, AT_EACCESS) ==
		-1 &&
	    errno == EACCES);
}

/* On a single server, the users who may not open the store reach it through the gate. */
static int
select_gate(struct loading *l)
{
	struct bk_config_line line = {.name = "cluster",
	    .where = BK_SINGLE_GATE ":1"};
	const char *why = NULL;
	struct bk_buf file;
	char uri[320];

	if (access(BK_SINGLE_GATE, F_OK) == -1 || !has_closed_store())
		return (0);
	if (bk_text_load(open(BK_SINGLE_GATE, O_RDONLY | O_CLOEXEC),
		BK_TEXT_FILE_MAX, &file) == -1) {
		why = bk_access_error(BK_SINGLE_GATE, errno);
	} else {
		(void)snprintf(uri, sizeof(uri), "bk://%.*s",
		    (int)bk_buf_len(&file), (const char *)bk_buf_head(&file));
		bk_text_unload(&file);
		uri[strcspn(uri, "\n")] = '\0';
		line.value = line.literal = uri;
		if (append(l, &line, &why) == 0)
			return (0);
	}
	bk_log(BK_LOG_ERROR, "%s: %s", BK_SINGLE_GATE, why);
	return (-1);
}

/* An inaccessible directory of credentials is an error, so that no server runs unsecured.
 * If the configuration names a key itself, the directory only happens to have that name. */
static int
read_system(struct loading *l, const char *path, bool is_required)
{
	const char *keys =
	    may_exist(SERVER_CONFIG) ? SERVER_CONFIG : CLIENT_CONFIG;
	bool is_visible = access(keys, F_OK) == 0;

	if (read_file(l, BK_CONFIG_MACHINE, false) == -1 ||
	    (is_visible && read_file(l, keys, false) == -1) ||
	    read_file(l, path, is_required) == -1 ||
	    (is_visible && select_gate(l) == -1))
		return (-1);
	for (const struct bk_config_entry *e = bk_config_entries(); e != NULL;
	     e = e->next)
		if (has_word("key-file tls-cert", e->setting->name,
			strlen(e->setting->name)))
			return (0);
	return (!is_visible && may_exist(keys) ? read_file(l, keys, false) : 0);
}

static int
load(struct loading *l, const char *path, enum bk_opt_origin origin)
{
	l->origin = origin;
	l->is_system = strcmp(path, BK_CONFIG_SYSTEM) == 0;
	return ((l->is_system ? read_system : read_file)(l, path,
	    origin == BK_FROM_FILE));
}

static int
load_all(bool skips_unknown)
{
	struct bk_profile *p = bk_profile();
	struct loading l = {.tail = &p->entries,
	    .skips_unknown = skips_unknown};
	char user[PATH_MAX];

	p->entries = NULL;
	bk_access_skip_key(NULL);
	if (p->common->config != NULL)
		return (load(&l, p->common->config, BK_FROM_FILE));
	if (load(&l, BK_CONFIG_SYSTEM, BK_FROM_SYSTEM) == -1)
		return (-1);
	bk_config_user(user);
	return (user[0] != '\0' ? load(&l, user, BK_FROM_USER) : 0);
}

int
bk_config_load(void)
{
	return (load_all(false));
}

int
bk_config_load_known(void)
{
	return (load_all(true));
}

const struct bk_config_entry *
bk_config_entries(void)
{
	return (bk_profile()->entries);
}

static bool
is_in_scope(const struct bk_config_entry *e, const char *who)
{
	const char *name = e->setting->name;
	size_t len = strcspn(who, "@");

	if (strcmp(e->scope, who) == 0)
		return (true);
	if ((who[len] == '@' || strcmp(who, "bk-gate") == 0) &&
	    has_word("advertise data id journal listen metrics", name,
		strlen(name)))
		return (false);
	return (*e->scope == '\0' || has_word(e->scope, who, len));
}

bool
bk_config_applies(const struct bk_config_entry *e, const char *who)
{
	if (!is_in_scope(e, who))
		return (false);
	for (const struct bk_config_entry *o = bk_config_entries(); o != NULL;
	     o = o->next)
		if (o->setting == e->setting && is_in_scope(o, who) &&
		    (o->origin > e->origin ||
			(o->origin == e->origin &&
			    strlen(o->scope) > strlen(e->scope))))
			return (false);
	return (true);
}

const struct bk_config_entry *
bk_config_next(const char *who, const char *name,
    const struct bk_config_entry *after)
{
	const struct bk_config_entry *e =
	    after != NULL ? after->next : bk_config_entries();
	const struct bk_config_entry *last = NULL;

	for (; e != NULL; e = e->next) {
		if (strcmp(e->setting->name, name) != 0 ||
		    e->line.value == NULL || !bk_config_applies(e, who))
			continue;
		if (e->setting->kind == BK_OPT_LIST)
			return (e);
		last = e;
	}
	return (last);
}

bool
bk_config_has_bookie(void)
{
	return (bk_config_next("bk-bookied", "data", NULL) != NULL ||
	    bk_config_next("bk-bookied", "journal", NULL) != NULL);
}

const struct bk_config_entry *
bk_config_cluster(const char *cluster)
{
	const struct bk_config_entry *e =
	    bk_config_next(bk_config_self(), "cluster", NULL);

	if (e == NULL || cluster == NULL || strcmp(e->line.value, cluster) != 0)
		return (NULL);
	return (e);
}
