/* mode.c - which mode, and the locks they share. */
#include "bk-bookied/offline/mode.h"

#include "base/log.h"
#include "bk-bookied/conf/apache.h"
#include "bk-bookied/conf/options.h"
#include "bk-bookied/daemon/bookie.h"
#include "bk-bookied/io/dirlock.h"
#include "bk-bookied/offline/inspect.h"
#include "tool/opt/common.h"

#include <stdlib.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <unistd.h>

bool
mode_asked(const struct options *o)
{
	return (o->inspect || o->check || o->rebuild_index || o->wipe ||
	    o->init || o->upgrade || o->add_dir != NULL);
}

static bool
is_seen(const struct place *p, size_t k, const char *dir)
{
	struct stat a, b;

	for (size_t i = 0; i < k && i < p->ndata; i++)
		if (stat(p->data_current[i], &a) == 0 && stat(dir, &b) == 0 &&
		    a.st_dev == b.st_dev && a.st_ino == b.st_ino)
			return (true);
	return (false);
}

int
mode_lock(const struct place *p, struct mode_locks *locks)
{
	enum bk_status status;
	char why[512];
	const char *dir;

	locks->n = 0;
	locks->fds = calloc(p->ndata + p->njournal + 1, sizeof(int));
	if (locks->fds == NULL)
		return (EX_OSERR);
	for (size_t i = 0; i < p->ndata + p->njournal; i++) {
		dir = i < p->ndata ? p->data_current[i] :
				     p->journal_current[i - p->ndata];
		if (access(dir, F_OK) == -1 || is_seen(p, i, dir))
			continue;
		status =
		    dirlock_take(dir, &locks->fds[locks->n], why, sizeof(why));
		if (status != BK_OK) {
			bk_log(BK_LOG_ERROR, "%s", why);
			mode_unlock(locks);
			return (bk_status_exit(status));
		}
		locks->n++;
	}
	return (EX_OK);
}

void
mode_unlock(struct mode_locks *locks)
{
	for (size_t i = 0; i < locks->n; i++)
		(void)close(locks->fds[i]);
	free(locks->fds);
	*locks = (struct mode_locks){0};
}

static int
inspect(const struct options *o, const struct place *p)
{
	struct inspect i = {.place = p, .live = o->live};
	int status = EX_OK, code;

	i.row = row_new(o->json);
	if (i.row == NULL)
		return (EX_OSERR);
	if (o->noperands == 0)
		status = inspect_all(&i);
	for (int k = 0; k < o->noperands; k++) {
		code = inspect_file(&i, o->operands[k]);
		status = code != EX_OK ? code : status;
	}
	row_free(i.row);
	code = bk_close_stdout();
	return (code != EX_OK ? code : status);
}

static int
run(struct options *o, const struct place *p)
{
	if (o->inspect)
		return (inspect(o, p));
	if (o->check)
		return (check_run(p));
	if (o->rebuild_index)
		return (rebuild_run(o, p));
	if (o->add_dir != NULL)
		return (adddir_run(o, p));
	if (o->wipe)
		return (wipe_run(o, p));
	return (upgrade_run(p));
}

int
mode_run(struct options *o, const struct bk_inherited *in)
{
	struct place place;
	int status;

	if (o->init)
		return (bookie_init(o, in));
	status = place_find(&place, o);
	if (status == EX_OK)
		status = apache_check(&place);
	if (status == EX_OK && o->add_dir != NULL)
		status = apache_check_dir(o->add_dir);
	if (status == EX_OK)
		status = run(o, &place);
	place_fini(&place);
	return (status);
}
