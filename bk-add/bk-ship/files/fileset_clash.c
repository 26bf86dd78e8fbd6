/*
 * fileset_clash.c - decides which of several files with one log name may use that log.
 *
 * At the start of a run, only a file whose position the log has may do so. Later, the file
 * that came first keeps the log.
 */
#include "bk-add/bk-ship/files/fileset_impl.h"

#include "base/log/log.h"
#include "bk-add/bk-ship/source/names.h"

#include <sysexits.h>

static bool
is_same_file(struct file *f, struct file *other)
{
	struct file_info a, b;

	return (fs_stat(f->path, FS_FILE, &a) == 0 &&
	    fs_stat(other->path, FS_FILE, &b) == 0 && a.inode == b.inode &&
	    a.device == b.device);
}

bool
file_claim_log(struct file *f)
{
	if (file_find_rival(f, is_same_file) != NULL)
		return (false);
	f->may_use_log =
	    f->set->started && file_find_rival(f, file_is_any) == NULL;
	return (true);
}

bool
fileset_has_clash(struct fileset *set, const char *log)
{
	struct file *f = fileset_first_of_log(set, log);

	return (f != NULL && file_find_rival(f, file_is_any) != NULL);
}

static bool
has_key(const struct file *f, const char *key)
{
	char own[POSITION_KEY_SIZE];

	position_key(f->path, own);
	return (strcmp(own, key) == 0);
}

void
fileset_note_key(struct fileset *set, const char *log, const char *key)
{
	for (struct file *f = fileset_first_of_log(set, log); f != NULL;
	     f = file_next_of_log(f))
		f->may_use_log |= has_key(f, key);
}

static bool
uses_log(struct file *f, struct file *other)
{
	return (other->state >= DUE &&
	    (other->state != FINISHED || f->set->all->o->follow));
}

static bool
may_use_log(struct file *f, struct file *other)
{
	(void)f;
	return (other->may_use_log);
}

static bool
is_refused_original(struct file *f, struct file *other)
{
	return (other->is_refused &&
	    names_relation(f->base, other->base) >= RELATION_LIKELY);
}

static void
refuse(struct file *f)
{
	f->set->nclashes++;
	f->is_refused = true;
	file_set_accounted(f);
}

bool
file_settle_clash(struct file *f)
{
	struct fileset *set = f->set;
	bool follows = set->all->o->follow;
	struct file *user = file_find_rival(f, uses_log),
		    *rival =
			user != NULL ? user : file_find_rival(f, file_is_any);

	if (!fileset_has_log(set, f->log) &&
	    file_find_namesake(f, is_refused_original) != NULL) {
		refuse(f);
		return (false);
	}
	if (rival == NULL || (f->may_use_log && user == NULL)) {
		f->may_use_log = true;
		return (true);
	}
	/* The files with rotated names may be those of the other path. */
	if (f->is_absent && !f->may_use_log &&
	    file_find_rival(f, may_use_log) != NULL) {
		file_set_accounted(f);
		return (false);
	}
	/* The log has shipped both files before, so they take turns. */
	if (f->may_use_log && !follows) {
		file_enlist(f, &user->waiters);
		return (false);
	}
	bk_log(follows ? BK_LOG_WARNING : BK_LOG_ERROR,
	    "%s: the lines of this file are not stored: it would share the log %s with %s; use --exclude, or give one pattern in quotes, such as '/srv/*/app.log', so that %%f includes the directory",
	    f->path, f->log, rival->path);
	if (!follows || f->first_scan <= 1)
		set->status = EX_USAGE;
	refuse(f);
	return (false);
}

bool
file_may_retry_clash(struct file *f)
{
	return (f->is_refused && file_find_rival(f, file_is_any) == NULL &&
	    file_find_namesake(f, is_refused_original) == NULL);
}
