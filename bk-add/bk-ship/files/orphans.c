/*
 * orphans.c - surveys the logs of a pattern. It reads their origins and keys, ends the logs
 * without a file, and deletes finished ones.
 */
#include "bk-add/bk-ship/files/orphans.h"

#include "base/file/path.h"
#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/bk-ship/files/abandoned.h"
#include "bk-add/bk-ship/history/history.h"
#include "bk-add/bk-ship/source/names.h"
#include "bk-add/writer/append/backward.h"
#include "bk-add/writer/conf/log_name.h"
#include "client/name/lock/lock_probe.h"
#include "client/name/named_log.h"

#include <assert.h>
#include <fnmatch.h>
#include <stdlib.h>

#define WIDTH 16 /* The number of logs that are examined at once. */

struct survey {
	struct shipping *all;
	struct fileset *set;
	/* The pattern whose logs are removed, or NULL to examine those of all selections. */
	const struct selection *only;
	bool includes_used; /* True to examine the logs of present files too. */
	bool has_survivor;  /* True if a log of the pattern will remain. */
	char *glob, *shortened_glob;
	/* The last directory that was searched, or NULL. */
	struct directory *listed;
	struct orphan {
		struct survey *survey;
		char *name;
		bool is_used;
	} * logs;
	size_t n;
};

/* One log while it is examined. */
struct visit {
	const struct orphan *log;
	bool has_origin;
	struct origin origin;
	const struct selection *owner; /* The result of find_owner(). */
	size_t npositions;
	bool has_writer; /* True if another process is writing the log. */
};

static void
append_log(struct survey *s, const char *name, bool is_used)
{
	struct orphan log = {s, NULL, is_used};

	XARRAY_GROW(s->logs, s->n);
	log.name = xstrdup(name);
	s->logs[s->n++] = log;
}

static void
add_log(void *arg, const char *name, bool is_used)
{
	struct survey *s = arg;

	s->has_survivor |= is_used &&
	    (s->all->o->ship->match->next == NULL ||
		fnmatch(s->glob, name, 0) == 0);
	if (is_used ? !s->includes_used :
		      fnmatch(s->glob, name, 0) != 0 &&
		    fnmatch(s->shortened_glob, name, 0) != 0)
		return;
	append_log(s, name, is_used);
}

/* Return the selection for which the log was last written, or NULL. */
static const struct selection *
find_owner(const struct survey *s, const struct origin *origin)
{
	for (const struct selection *at = s->all->o->ship->match; at != NULL;
	     at = at->next)
		if ((s->only == NULL || s->only == at) &&
		    origin->owner == origin_owner(at->pattern))
			return (at);
	return (NULL);
}

static bool
on_position(void *arg, const char *key, const struct position *p)
{
	struct visit *v = arg;
	const struct orphan *log = v->log;
	const struct survey *s = log->survey;

	if (history_is_key(key))
		return (false);
	v->npositions++;
	if (s->only != NULL || (log->is_used && v->origin.moves == 0))
		return (false);
	if (!log->is_used && v->has_origin &&
	    fileset_add_former(s->set, log->name, &v->origin, key, p))
		return (false);
	if (v->owner != NULL || !v->has_origin)
		fileset_note_origin(s->set, log->name, &v->origin,
		    &p->generations[p->n - 1]);
	if (!log->is_used && v->has_origin && !v->has_writer)
		fileset_add_unfinished(s->set, log->name, &v->origin, key, p);
	return (false);
}

struct version_search {
	const char *base;
	bool found;
};

static void
on_related(void *arg, const struct directory *d,
    const struct directory_entry *e)
{
	struct version_search *search = arg;

	(void)d;
	search->found |= names_relation(e->name, search->base) != RELATION_NONE;
}

/* Return whether the file and its rotated versions are gone. Without the log, those would
 * be stored again. */
static bool
is_gone(struct survey *s, const struct origin *origin)
{
	struct version_search search = {bk_base_name(origin->path), false};
	struct watch *w = s->all->watch;
	char path[PATH_MAX];
	struct directory *d;

	if (!origin_is_gone(origin, path))
		return (false);
	d = directory_acquire(w, path);
	if (s->listed != NULL)
		directory_release(w, s->listed);
	if (directory_list(w, s->listed = d) != 0)
		return (false);
	directory_find_related(d, search.base, on_related, &search);
	return (!search.found && d->quiet);
}

/* Return whether the current ledger and all older ones are closed and empty. */
static bool
is_empty(struct backward *b)
{
	while (b->meta.state == BK_LEDGER_CLOSED && !b->is_parked &&
	    b->meta.last_entry < 0)
		if (!backward_next(b))
			return (b->status == BK_OK);
	return (false);
}

/* `b` is at the log's newest ledger. */
static enum bk_status
remove_if_finished(const struct visit *v, struct backward *b)
{
	const struct bk_chain *chain = bk_named_log_reader_chain(b->log);
	uint64_t count = b->at.position + 1;
	struct survey *s = v->log->survey;
	enum bk_status status;

	assert(!v->log->is_used);
	if (!v->origin.is_created || v->npositions != 1 ||
	    chain->keep_age_ms == 0 || !is_empty(b) ||
	    !is_gone(s, &v->origin) || !s->has_survivor) {
		s->has_survivor = true;
		return (BK_OK);
	}
	status = bk_named_log_delete_unchanged(&s->all->s->client, v->log->name,
	    chain->id, count);
	if (status == BK_OK) {
		bk_log(BK_LOG_INFO,
		    "%s: deleted the log: %s is gone, and its lines have expired",
		    v->log->name, v->origin.path);
		fileset_forget_log(s->set, v->log->name, v->origin.path);
	}
	return (status);
}

/* No shipper will open the log of a file that is gone. A failure must not hold up the
 * others. */
static void
end_if_abandoned(const struct visit *v, const struct backward *b)
{
	const struct orphan *log = v->log;
	struct shipping *all = log->survey->all;
	struct file_info info;
	enum bk_status status;

	/* Another shipper may name a file of the same directory. */
	if (log->is_used || all->o->dry_run ||
	    bk_named_log_reader_chain(b->log)->state != BK_CHAIN_WRITING ||
	    fs_stat(v->origin.path, FS_FILE, &info) == 0)
		return;
	status = abandoned_end(all->s, log->name, &all->o->params.password);
	if (status != BK_OK && !bk_fiber_cancelled())
		bk_log(BK_LOG_WARNING,
		    "%s: cannot end the log of a file that is gone: %s",
		    log->name, bk_status_text(status));
}

static bool
has_writer(const struct orphan *log, const struct backward *b)
{
	struct bk_lock_probe probe;

	return (!log->is_used &&
	    bk_named_log_reader_chain(b->log)->state == BK_CHAIN_WRITING &&
	    bk_lock_probe(&b->s->tree, log->name, BK_NO_WATCH, &probe) ==
		BK_OK &&
	    probe.lock == BK_LOCK_TAKEN);
}

/* Only an outage is an error, so that one damaged log does not affect the others. */
static enum bk_status
outage_of(const struct survey *s, enum bk_status status)
{
	return (status != BK_EHELD && status != BK_ENOENTRY &&
		    bk_waiting_can_help(status) ?
		status :
		bk_fiber_check(s->all->s->env));
}

static enum bk_status
visit_log(void *arg, size_t i)
{
	const struct survey *s = arg;
	struct visit v = {.log = &s->logs[i]};
	enum bk_status status;
	struct backward b;

	backward_open(&b, s->all->s, v.log->name, DELETED_IS_ERROR);
	if (backward_next(&b)) {
		v.has_origin = origin_get(&b.meta, &v.origin);
		v.owner = find_owner(s, &v.origin);
		v.has_writer = s->only == NULL && has_writer(v.log, &b);
		(void)position_find(&b.meta, false, on_position, &v);
	}
	status = b.status;
	if (v.owner != NULL && s->only != NULL) {
		status = remove_if_finished(&v, &b);
	} else if (v.owner != NULL) {
		fileset_note_origin(s->set, v.log->name, &v.origin, NULL);
		end_if_abandoned(&v, &b);
	}
	(void)backward_close(&b);
	return (outage_of(s, status));
}

static enum bk_status
visit_all(struct survey *s, enum bk_status (*visit)(void *arg, size_t i))
{
	enum bk_status status =
	    bk_fiber_each(s->all->s->env, s->n, WIDTH, visit, s);

	while (s->n > 0)
		free(s->logs[--s->n].name);
	free(s->logs);
	return (status);
}

static enum bk_status
run_survey(struct survey *s)
{
	enum bk_status status;

	s->glob = fileset_log_glob(s->set, s->only);
	s->shortened_glob = log_name_glob(s->all->o->name_format,
	    "*-[0-9a-f][0-9a-f][0-9a-f][0-9a-f]????????????");
	if (s->glob != NULL && s->shortened_glob != NULL)
		fileset_walk_logs(s->set, add_log, s);
	status = visit_all(s, visit_log);
	if (s->listed != NULL)
		directory_release(s->all->watch, s->listed);
	free(s->glob);
	free(s->shortened_glob);
	return (status);
}

/* The functions below find out which of several files with one log name the log has. */

static void
add_clash(void *arg, const char *name, bool is_used)
{
	struct survey *s = arg;

	if (is_used && fileset_has_clash(s->set, name))
		append_log(s, name, is_used);
}

static bool
on_key(void *arg, const char *key, const struct position *p)
{
	const struct orphan *log = arg;

	(void)p;
	fileset_note_key(log->survey->set, log->name, key);
	return (false);
}

static enum bk_status
visit_clash(void *arg, size_t i)
{
	const struct survey *s = arg;
	struct backward b;

	backward_open(&b, s->all->s, s->logs[i].name, DELETED_IS_SKIPPED);
	if (backward_next(&b))
		(void)position_find(&b.meta, false, on_key, &s->logs[i]);
	return (outage_of(s, backward_close(&b)));
}

enum bk_status
orphans_trace(struct shipping *all, struct fileset *set)
{
	struct survey s = {.all = all, .set = set}, clashes = s;
	enum bk_status status;

	/* A new directory may have taken the name of a renamed one. */
	for (const struct selection *at = all->o->ship->match; at != NULL;
	     at = at->next)
		s.includes_used |=
		    strchr(at->pattern + strcspn(at->pattern, "*?["), '/') !=
		    NULL;
	if ((status = run_survey(&s)) != BK_OK)
		return (status);
	fileset_add_absent(set);
	fileset_walk_logs(set, add_clash, &clashes);
	return (visit_all(&clashes, visit_clash));
}

enum bk_status
orphans_remove(struct shipping *all, struct fileset *set)
{
	enum bk_status status = BK_OK;

	for (const struct selection *at = all->o->ship->match;
	     at != NULL && status == BK_OK; at = at->next)
		if (at->directory == NULL)
			status = run_survey(&(
			    struct survey){.all = all, .set = set, .only = at});
	fileset_prune(set);
	return (status);
}
