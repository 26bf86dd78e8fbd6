/* offline.c - dispatches to the selected offline command. */
#include "bk-bookied/offline/offline.h"

#include "bk-bookied/conf/apache.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/conf/owner.h"
#include "bk-bookied/daemon/bookie.h"
#include "bk-bookied/offline/inspect.h"
#include "bk-bookied/offline/locks.h"
#include "config/opt/common.h"
#include "daemon/process/process.h"

#include <sysexits.h>

bool
offline_requested(const struct options *o)
{
	return (o->inspect || o->check || o->rebuild_index || o->wipe ||
	    o->init || o->upgrade || o->add_dir != NULL);
}

static int
inspect(const struct options *o, const struct paths *p)
{
	struct row row = {.is_json = o->json};
	struct inspect i = {.paths = p, .row = &row, .live = o->live};
	int status = EX_OK, code;

	if (o->noperands == 0)
		status = inspect_all(&i);
	for (int k = 0; k < o->noperands; k++) {
		code = inspect_file(&i, o->operands[k]);
		status = code != EX_OK ? code : status;
	}
	code = bk_close_stdout();
	return (code != EX_OK ? code : status);
}

static int
run(struct options *o, const struct paths *p)
{
	struct offline_locks locks;
	const char *owner;
	int status;

	if (o->inspect)
		return (inspect(o, p));
	if ((owner = owner_of_bookie(p)) != NULL &&
	    (status = bk_daemon_drop_privileges(o->run.user != NULL ?
		     o->run.user :
		     owner,
		 false)) != EX_OK)
		return (status);
	/*
	 * --rebuild-index and --add-dir are dispatched before offline_lock(),
	 * because they lock the directories themselves.
	 */
	if (o->rebuild_index)
		return (rebuild_run(o, p));
	if (o->add_dir != NULL)
		return (adddir_run(o, p));
	status = offline_lock(p, &locks);
	if (status != EX_OK)
		return (status);
	if (o->check)
		status = check_run(p);
	else
		status = o->wipe ? wipe_run(o, p) : upgrade_run(p);
	offline_unlock(&locks);
	return (status);
}

int
offline_run(struct options *o, const struct bk_inherited *in)
{
	struct paths paths;
	int status;

	if (o->init)
		return (bookie_init(o, in));
	status = paths_resolve(&paths, o);
	if (status == EX_OK)
		status = apache_check(&paths);
	if (status == EX_OK && o->add_dir != NULL)
		status = apache_check_dir(o->add_dir);
	if (status == EX_OK)
		status = run(o, &paths);
	paths_fini(&paths);
	return (status);
}
