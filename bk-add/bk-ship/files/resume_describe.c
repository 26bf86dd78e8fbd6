/* resume_describe.c - records the position and the origin of a file in a new ledger. */
#include "bk-add/bk-ship/files/resume_impl.h"

#include "bk-add/bk-ship/files/unfinished.h"
#include "bk-add/writer/loss/loss.h"

#include <string.h>
#include <sys/param.h>

/* Return whether the file position that resume_search() found is still valid,
 * given the log's last ledger `previous`. The position is stale if another
 * process has since stored more of the file, or if `previous` was open during
 * the search. */
static bool
is_current(struct resume *r, const struct bk_ledger_meta *previous)
{
	struct position p;
	enum bk_status status =
	    position_get(previous, r->single ? r->adopted_key : r->key, &p);

	if (status == BK_ENOENTRY && *r->found_key != '\0')
		status = position_get(previous, r->found_key, &p);
	if (!r->valid || status != BK_OK)
		return (r->valid && status == BK_ENOENTRY);
	if (!resume_continues(r, &p))
		return (false);
	resume_set_base(r, &p);
	return (true);
}

/* A new file is about to take over the log of one that the shell's expansion lacks. */
static void
report_unfinished(const struct resume *r, const struct bk_ledger_meta *previous,
    const struct origin *origin)
{
	char key[POSITION_KEY_SIZE];
	struct position p;

	position_key(origin->path, key);
	if (*r->found_key == '\0' && strcmp(key, r->key) != 0 &&
	    position_get(previous, key, &p) == BK_OK &&
	    unfinished_has_lines(follow_source(r->follow)->watch, r->o->ship,
		origin, &p))
		loss_warn(
		    "%s: lines may be missing from the log: the file was rotated away, and %s now uses its log %s; quote the pattern",
		    origin->path, r->o->source, r->o->target);
}

static enum bk_status
describe_origin(const struct resume *r, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	const struct selection *s = r->o->ship->match;
	struct file_info info;
	struct origin origin;

	if (origin_get(previous, &origin))
		report_unfinished(r, previous, &origin);
	origin.is_created &= origin.owner == origin_owner(s->pattern);
	/* Without the file, the path may lead to a bare mount point. */
	if (origin.owner == 0 || fs_stat(r->o->source, FS_FILE, &info) == 0)
		origin_locate(&origin, s->pattern, r->o->source);
	origin.is_created |= previous == NULL && r->creates_log;
	origin.is_created &= s->directory == NULL;
	origin.settings = s->directory != NULL ? unfinished_settings(r->o) : 0;
	origin.moves = MAX(origin.moves, r->moves);
	return (origin_set(next, &origin));
}

enum bk_status
resume_describe(struct resume *r, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct position p;

	if (!is_current(r, previous))
		return (BK_EVERSION);
	if (r->o->ship->match != NULL &&
	    describe_origin(r, previous, next) != BK_OK)
		return (BK_ENOMEM);
	follow_position(r->follow, &p);
	r->s->env->ops->random(r->s->env, &p.id, sizeof(p.id));
	r->written = p.id |= 1;
	return (position_set_source(next, r->single ? r->adopted_key : r->key,
	    r->found_key, &p));
}
