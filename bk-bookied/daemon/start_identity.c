/*
 * start_identity.c - the startup steps that find the bookie's id, and check that the
 * directories belong to it.
 */
#include "bk-bookied/daemon/start_steps.h"

#include "base/log/log.h"
#include "bk-bookied/cluster/identity/cookiefile.h"
#include "bk-bookied/cluster/identity/predecessor.h"
#include "bk-bookied/cluster/session/membership.h"
#include "bk-bookied/cluster/session/old_store.h"
#include "config/opt/common.h"
#include "daemon/process/new_dirs.h"
#include "meta/bookie/admin_cmd.h"

#include <errno.h>
#include <string.h>
#include <sysexits.h>
#include <unistd.h>

/* Check the directories before anything is written. A used directory needs an
 * existing metadata store. A new bookie must be able to create all of its
 * directories. */
int
step_check_dirs(struct bookie *b)
{
	const struct paths *p = &b->paths;
	size_t n = p->ndata + p->njournal;
	const char *used = NULL;

	for (size_t i = 0; i < n; i++) {
		const char *dir = paths_dir(p, i);
		struct cookiefile f;
		bool has_cookie;

		/* step_check_cookies() reports any error. */
		(void)cookiefile_read(dir, &f);
		has_cookie = f.exists;
		if (f.has_data)
			used = dir;
		cookiefile_fini(&f);
		if (has_cookie)
			return (paths_require_store(p, dir));
	}
	if (used != NULL && paths_lack_store(p)) {
		bk_log(BK_LOG_ERROR,
		    "%s: the directory is not empty and has no bookie "
		    "cookie; use an empty directory",
		    used);
		return (EX_CONFIG);
	}
	for (size_t i = 0; used == NULL && i < n; i++) {
		const char *dir = paths_dir(p, i);
		const char *current = paths_current(p, i);

		if (bk_new_dirs_make(dir) == -1 ||
		    bk_new_dirs_make(current) == -1 ||
		    eaccess(current, W_OK) == -1) {
			int status = errno == ENOSPC ?
			    bk_status_exit(BK_ENOSPACE) :
			    EX_OSERR;

			bk_log(BK_LOG_ERROR, "%s: %s", dir, strerror(errno));
			return (status);
		}
	}
	return (0);
}

/* Return the id in the cookie of a bookie on the embedded metadata store whose
 * address is not configured, or NULL. That address changes with the way in which
 * the bookie is started, so it must not change the id. */
static const char *
previous_id(const struct bookie *b, struct cookiefile *f)
{
	if (!b->paths.is_local || b->options->advertise != NULL ||
	    b->options->run.listen.n > 0 ||
	    cookiefile_read(b->paths.data[0], f) != BK_OK || !f->exists)
		return (NULL);
	return (f->cookie.bookie_id);
}

int
step_find_identity(struct bookie *b)
{
	struct cookiefile f = {0};
	struct identity_subject subject = {
	    .id = b->paths.id != NULL ? b->paths.id : previous_id(b, &f),
	    .advertise = b->options->advertise,
	    .rack = b->options->rack,
	    .names = (const char *const *)b->sockets.names,
	    .nnames = b->sockets.n,
	    .is_local = b->paths.is_local,
	};
	const char *why = "";
	int r = identity_find(&b->identity, &subject, &why);

	cookiefile_fini(&f);
	if (r == 0)
		return (0);
	bk_log(BK_LOG_ERROR, "%s", why);
	return (EX_CONFIG);
}

int
step_await_address(struct bookie *b)
{
	return (start_exit_status(
	    predecessor_await_address(membership_tree(b->membership),
		&b->identity, &b->sockets)));
}

/* Return whether the bookie has run since an unchecked acceptance was given. That
 * acceptance concerned a working bookie, and not the damage that this start may find. */
static bool
is_outdated(const struct bookie *b, const struct bk_node *acceptance)
{
	const struct bk_tree *tree = membership_tree(b->membership);
	char path[BK_PATH_MAX + 1];
	struct bk_node_stat record;

	generation_path(tree, b->identity.id, path);
	return (acceptance->data.len == 0 &&
	    bk_node_exists(tree->meta, path, BK_NO_WATCH, &record) == BK_OK &&
	    record.modified_zxid > acceptance->stat.created_zxid);
}

int
step_read_acceptance(struct bookie *b)
{
	const struct bk_tree *tree = membership_tree(b->membership);
	struct bk_node acceptance;

	if (bk_damage_acceptance_read(tree, b->identity.id, &acceptance) !=
	    BK_OK)
		return (0);
	b->is_damage_accepted = !is_outdated(b, &acceptance);
	bk_node_fini(&acceptance);
	if (!b->is_damage_accepted) {
		bk_log(BK_LOG_WARNING,
		    "bookie %s: ignoring --accept-damage, because the "
		    "bookie has run since that command",
		    b->identity.id);
		(void)bk_damage_accept(tree, b->identity.id, false);
	}
	return (0);
}

bool
start_accepts_damage(const struct bookie *b)
{
	return (!b->must_be_new &&
	    (b->options->accept_damage || b->is_damage_accepted));
}

static struct cookie_subject
subject_of(const struct bookie *b)
{
	return ((struct cookie_subject){
	    .bookie_id = b->identity.id,
	    .paths = &b->paths,
	    .instance_id = membership_instance(b->membership),
	    .must_be_new = b->must_be_new,
	    .accepts_damage = start_accepts_damage(b),
	});
}

int
step_check_cookies(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);
	const struct paths *p = &b->paths;
	enum bk_status status =
	    cookie_check(membership_tree(b->membership), &subject, &b->cookies);

	for (size_t i = 0;
	     b->cookies.lost_dir != NULL && i < p->ndata + p->njournal; i++)
		if (bk_new_dirs_make(paths_current(p, i)) == -1) {
			bk_log(BK_LOG_ERROR, "%s: %s", paths_dir(p, i),
			    strerror(errno));
			return (EX_OSERR);
		}
	if (status == BK_OK)
		old_store_retire(b->loop, membership_tree(b->membership),
		    bk_common.cluster, b->paths.data[0]);
	return (start_exit_status(status));
}

/* This step precedes step_watch_files(), which would restore the old cookies. */
int
step_record_paths(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);

	if (b->cookies.has_old_paths)
		cookie_update_paths(membership_tree(b->membership), &subject);
	return (0);
}

/* Call this after step_open_store(), which records any loss in the manifest. The
 * operator's acceptance must not cover a later loss, so it is then withdrawn. */
int
step_settle_damage(struct bookie *b)
{
	const struct cookie_subject subject = subject_of(b);
	const struct bk_tree *tree = membership_tree(b->membership);
	enum bk_status status;

	if (b->cookies.lost_dir != NULL &&
	    (status = cookie_restore(tree, &subject)) != BK_OK)
		return (start_exit_status(status));
	if (b->is_damage_accepted &&
	    (status = bk_damage_accept(tree, b->identity.id, false)) != BK_OK)
		bk_log(BK_LOG_WARNING,
		    "bookie %s: its next start may accept damage too, because "
		    "the metadata store cannot be updated: %s",
		    b->identity.id, bk_status_text(status));
	return (0);
}
