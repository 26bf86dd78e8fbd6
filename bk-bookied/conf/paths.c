/* paths.c - derives directory and socket names from the options. */
#include "bk-bookied/conf/paths.h"
#include "base/file/path.h"
#include "base/file/shared_dir.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/io/filenames.h"
#include "config/opt/common.h"
#include "config/opt/config.h"
#include "connect/local.h"
#include "meta/store/meta.h"

#include <bsd/string.h>
#include <errno.h>
#include <libgen.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sysexits.h>
#include <unistd.h>

#define LOCAL_PREFIX "local:"
#define FIRST_ID "b1"
#define INSTANCE_DIR "/var/lib/bk-bookied-"

static char *
join3(const char *a, const char *b, const char *c)
{
	char *text;

	xasprintf(&text, "%s%s%s", a, b, c);
	return (text);
}

char *
paths_join(const char *a, const char *b)
{
	return (join3(a, "/", b));
}

char *
paths_state_dir(void)
{
	char *dir = bk_local_dir();

	if (dir == NULL && errno == 0)
		bk_log(BK_LOG_ERROR,
		    "cannot determine the state directory; set HOME or "
		    "XDG_STATE_HOME, or use --cluster and --data" BK_SERVICE_ADVICE);
	else if (dir == NULL)
		bk_log(BK_LOG_ERROR, "out of memory");
	return (dir);
}

static int
copy(const struct bk_opt_list *list, char ***names, char ***current, size_t *n)
{
	size_t i;

	*names = xcalloc(list->n, sizeof(**names));
	*current = xcalloc(list->n, sizeof(**current));
	for (i = 0; i < list->n; i++) {
		(*names)[i] = xstrdup(list->values[i]);
		(*current)[i] = paths_join(list->values[i], "current");
		*n = i + 1;
	}
	return (0);
}

bool
paths_has_file(const char *dir, const char *name)
{
	char path[PATH_MAX];

	return (snprintf(path, sizeof(path), "%s/%s", dir, name) < PATH_MAX &&
	    access(path, F_OK) == 0);
}

static void
move_to_front(char **names, size_t i)
{
	char *name = names[i];

	memmove(names + 1, names, i * sizeof(*names));
	names[0] = name;
}

/* Return the index of the data directory that was the first one when the bookie
 * last ran. Its history file identifies it even if the manifest is lost. */
static size_t
find_first(const struct paths *p)
{
	static const char *const marks[] = {FILENAME_MANIFEST,
	    FILENAME_HISTORY};

	for (size_t k = 0; k < sizeof(marks) / sizeof(*marks); k++)
		for (size_t i = 0; i < p->ndata; i++)
			if (paths_has_file(p->data_current[i], marks[k]))
				return (i);
	return (0);
}

static void
restore_order(struct paths *p, bool shares_journal)
{
	size_t first = find_first(p);

	move_to_front(p->data, first);
	move_to_front(p->data_current, first);
	if (!shares_journal)
		return;
	move_to_front(p->journal, first);
	move_to_front(p->journal_current, first);
}

/* If only --journal or only --data is given, use its directories for both. */
static void
copy_dirs(struct paths *p, const struct options *o)
{
	const struct bk_opt_list *journal = &o->journal, *data = &o->data;

	if (journal->n == 0)
		journal = data;
	if (data->n == 0)
		data = journal;
	copy(journal, &p->journal, &p->journal_current, &p->njournal);
	copy(data, &p->data, &p->data_current, &p->ndata);
	restore_order(p, journal == data);
}

/* Use `dir` as the only directory, and free it. */
static void
use_dir(struct paths *p, const struct options *o, char *dir)
{
	struct options own = *o;
	const char *value = dir;

	own.data = (struct bk_opt_list){&value, 1};
	copy_dirs(p, &own);
	free(dir);
}

/* If no directory is configured, use the subdirectory of `state` that is named
 * after the bookie id. */
static void
default_dirs(struct paths *p, const struct options *o, const char *state)
{
	if (p->id == NULL)
		p->id =
		    bk_common.instance != NULL ? bk_common.instance : FIRST_ID;
	use_dir(p, o, paths_join(state, p->id));
}

static int
resolve_default(struct paths *p, const struct options *o)
{
	char *state = paths_state_dir();

	if (state == NULL)
		return (EX_CONFIG);
	p->cluster = join3(LOCAL_PREFIX, state, "/store");
	if (o->data.n > 0 || o->journal.n > 0)
		copy_dirs(p, o);
	else
		default_dirs(p, o, state);
	free(state);
	return (0);
}

static void
resolve_configured(struct paths *p, const struct options *o)
{
	bool has_dirs = o->data.n > 0 || o->journal.n > 0;

	if (!has_dirs && bk_common.instance == NULL)
		bk_usage("--cluster requires --data");
	p->cluster = xstrdup(bk_common.cluster);
	if (has_dirs) {
		copy_dirs(p, o);
		return;
	}
	use_dir(p, o, join3(INSTANCE_DIR, bk_common.instance, ""));
}

/* Choose the default listen address. With the embedded metadata store, it is a
 * Unix socket, which the users of a shared store must be able to reach. */
static void
choose_socket(struct paths *p)
{
	const char *instance = bk_common.instance;
	const char *store = p->cluster + strlen(LOCAL_PREFIX);

	p->is_local =
	    strncmp(p->cluster, LOCAL_PREFIX, strlen(LOCAL_PREFIX)) == 0;
	if (p->is_local && p->id == NULL)
		p->id = instance;
	if (!p->is_local)
		p->listen =
		    xstrdup(instance != NULL && bk_config_is_port(instance) ?
			    instance :
			    BK_BOOKIE_PORT);
	else if (!bk_shared_dir_at(store))
		p->listen = join3("unix:", p->data[0], "/socket");
	else
		xasprintf(&p->listen, "unix:%s/bookie-%s.socket", store,
		    p->id != NULL ? p->id : "local");
}

int
paths_resolve(struct paths *p, const struct options *o)
{
	int status;

	memset(p, 0, sizeof(*p));
	p->id = o->id;
	if (bk_common.cluster != NULL)
		resolve_configured(p, o);
	else if ((status = resolve_default(p, o)) != 0)
		return (status);
	choose_socket(p);
	return (0);
}

static void
free_names(char **names, size_t n)
{
	size_t i;

	for (i = 0; i < n; i++)
		free(names[i]);
	free(names);
}

void
paths_fini(struct paths *p)
{
	free(p->cluster);
	free(p->listen);
	free_names(p->journal, p->njournal);
	free_names(p->journal_current, p->njournal);
	free_names(p->data, p->ndata);
	free_names(p->data_current, p->ndata);
}

const char *
paths_dir(const struct paths *p, size_t i)
{
	return (i < p->ndata ? p->data[i] : p->journal[i - p->ndata]);
}

const char *
paths_current(const struct paths *p, size_t i)
{
	return (i < p->ndata ? p->data_current[i] :
			       p->journal_current[i - p->ndata]);
}

static bool
contains(char *const *dirs, size_t n, const char *dir)
{
	for (size_t i = 0; i < n; i++)
		if (bk_same_path(dirs[i], dir))
			return (true);
	return (false);
}

bool
paths_is_data(const struct paths *p, const char *dir)
{
	return (contains(p->data, p->ndata, dir));
}

bool
paths_is_journal(const struct paths *p, const char *dir)
{
	return (contains(p->journal, p->njournal, dir));
}

const char *
paths_store_dir(const struct paths *p)
{
	return (p->is_local ? p->cluster + strlen(LOCAL_PREFIX) : NULL);
}

bool
paths_lack_store(const struct paths *p)
{
	struct bk_cluster_uri uri;
	const char *why;
	bool is_missing;

	if (!p->is_local || bk_cluster_uri_parse(p->cluster, &uri, &why) == -1)
		return (false);
	is_missing = access(uri.dir, F_OK) == -1 && errno == ENOENT;
	bk_cluster_uri_fini(&uri);
	return (is_missing);
}

int
paths_require_store(const struct paths *p, const char *dir)
{
	if (!paths_lack_store(p))
		return (0);
	bk_log(BK_LOG_ERROR,
	    "%s: belongs to another cluster, since cluster %s does not exist; "
	    "check --cluster",
	    dir, p->cluster);
	return (EX_CONFIG);
}

/* If this process cannot write to `path`, log how to fix that. `path` is `dir`
 * or a directory in it. If `path` does not exist, check its nearest existing
 * parent instead. */
static void
explain_dir(const char *dir, const char *path)
{
	const struct passwd *user = getpwuid(geteuid());
	char copy[PATH_MAX], *at = copy;
	struct statvfs fs;

	(void)strlcpy(copy, path, sizeof(copy));
	while (access(at, F_OK) == -1 && errno == ENOENT && strlen(at) > 1)
		at = dirname(at);
	if (statvfs(at, &fs) == 0 && (fs.f_flag & ST_RDONLY) != 0)
		bk_log(BK_LOG_ERROR,
		    "%s: the directory is read-only for this process; under "
		    "systemd, create it, run 'systemctl edit bk-bookied%s%s' and "
		    "add 'ReadWritePaths=%s' to the section [Service]",
		    dir, bk_common.instance != NULL ? "@" : "",
		    bk_common.instance != NULL ? bk_common.instance : "", dir);
	else if (access(at, W_OK | X_OK) == -1 && errno == EACCES)
		bk_log(BK_LOG_ERROR,
		    "%s: user %s cannot write to the directory; as root, "
		    "create it and give it and its contents to that user",
		    dir, user != NULL ? user->pw_name : "(unnamed)");
}

void
paths_explain_unwritable(const struct paths *p)
{
	for (size_t i = 0; i < p->njournal; i++)
		if (!paths_is_data(p, p->journal[i]))
			explain_dir(p->journal[i], p->journal_current[i]);
	for (size_t i = 0; i < p->ndata; i++)
		explain_dir(p->data[i], p->data_current[i]);
	if (p->is_local)
		explain_dir(paths_store_dir(p), paths_store_dir(p));
}
