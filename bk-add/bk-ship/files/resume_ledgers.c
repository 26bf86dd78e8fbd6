/*
 * resume_ledgers.c - searches the ledgers of a named log, newest first, for the
 * position up to which a file is stored.
 */
#include "bk-add/bk-ship/files/resume_impl.h"

#include "base/xalloc.h"
#include "bk-add/bk-ship/history/version_alias.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/lock/lock_probe.h"
#include "client/name/shipper_state.h"

#include <bsd/string.h>
#include <stdlib.h>

/* Return whether a newer position may have superseded those that older ledgers have
 * under `key`. */
static bool
is_rejected(const struct search *search, const char *key)
{
	for (size_t i = 0; i < search->nrejected && search->aliases_checked;
	     i++)
		if (strcmp(search->rejected[i], key) == 0)
			return (true);
	/* The namesake may have taken the position over from another key. */
	return (search->aliases_checked && search->has_namesake);
}

/* Adopt a position of another path or host if it refers to this file. If the file
 * has a position of its own, adopt only that of a file which was rotated to it. */
static bool
try_alias(void *arg, const char *key, const struct position *p)
{
	struct search *search = arg;
	struct resume *r = search->r;
	enum alias alias =
	    strcmp(key, r->key) != 0 && !is_rejected(search, key) ?
	    follow_alias(r->follow, p) :
	    ALIAS_NONE;
	bool may_be_copy = alias == ALIAS_NONE && !r->started &&
	    !search->aliases_checked && search->status == BK_OK;

	if (may_be_copy &&
	    follow_skip_partial_copy(r->follow, p, &search->status))
		alias = ALIAS_ROTATED;
	search->may_repeat |=
	    may_be_copy && source_repeats(follow_source(r->follow), p);
	search->has_namesake |=
	    !search->aliases_checked && follow_may_continue(r->follow, p);
	if (alias == ALIAS_NONE && !search->aliases_checked) {
		XARRAY_GROW(search->rejected, search->nrejected);
		(void)strlcpy(search->rejected[search->nrejected++], key,
		    POSITION_KEY_SIZE);
	}
	if (alias == ALIAS_NONE ||
	    (alias == ALIAS_SAME && *r->found_key != '\0'))
		return (false);
	(void)strlcpy(r->found_key, key, sizeof(r->found_key));
	search->found = *p;
	r->single = alias == ALIAS_ROTATED;
	return (true);
}

/* Accept the position that the file had under its previous path. */
static bool
try_inherited(void *arg, const char *key, const struct position *p)
{
	struct search *search = arg;
	struct resume *r = search->r;

	if (strcmp(key, search->former_key) != 0 &&
	    follow_alias(r->follow, p) != ALIAS_SAME)
		return (false);
	(void)strlcpy(r->found_key, key, sizeof(r->found_key));
	search->found = *p;
	return (true);
}

/* Note the origin of a ledger. Return false if it belongs to the predecessor, and to
 * another file that has taken the previous path. */
static bool
check_origin(struct search *search, const struct bk_ledger_meta *m)
{
	const struct predecessor *from = search->predecessor;
	struct origin origin;

	(void)origin_get(m, &origin);
	search->place = origin.place;
	search->moves = origin.moves;
	if (from == NULL || from->place == 0 || origin.place == 0)
		return (true);
	position_key(origin.path, search->former_key);
	return (from->place == origin.place);
}

/* Close a ledger that is still open in the predecessor, and update `m`. */
static enum bk_status
close_inherited(const struct search *search, struct bk_ledger_meta *m)
{
	struct bk_runtime *s = search->r->s;
	struct bk_lock_probe probe;
	enum bk_status status = bk_lock_probe(&s->tree,
	    search->predecessor->log, BK_NO_WATCH, &probe);

	if (status == BK_OK)
		status = probe.lock == BK_LOCK_TAKEN && !search->r->o->fence ?
		    BK_EHELD :
		    bk_recover(&s->client, search->walk.at.ledger_id,
			&search->r->o->params.password, NULL, NULL);

	if (status != BK_OK)
		return (status);
	bk_ledger_meta_fini(m);
	return (bk_ledger_read(&s->tree, search->walk.at.ledger_id, BK_NO_WATCH,
	    m, NULL));
}
static bool
remember_position(void *arg, const char *key, const struct position *p)
{
	struct search *search = arg;
	const struct resume *r = search->r;

	(void)key;
	version_remember(follow_source(r->follow),
	    resume_found_position(search), p);
	return (false);
}

/* Note what runs on single rotated files have stored since the file's position. */
static void
remember_versions(struct search *search, const struct bk_ledger_meta *m)
{
	const struct resume *r = search->r;
	struct source *s = follow_source(r->follow);
	bool was_rotated =
	    !r->single && source_may_continue(s, resume_found_position(search));

	s->nversions = 0;
	if (was_rotated)
		(void)position_find(m, false, remember_position, search);
}

/* Look for the file's position in one ledger's metadata. */
static enum bk_status
find_position(struct search *search, const struct bk_ledger_meta *m)
{
	struct resume *r = search->r;
	const char *key = *r->adopted_key != '\0' ? r->adopted_key : r->key;
	enum bk_status status = position_get(m, key, &search->found);

	if (status == BK_OK)
		(void)strlcpy(r->found_key, key, sizeof(r->found_key));
	else if (status != BK_ENOENTRY)
		return (status);
	if (status != BK_OK ||
	    (!r->started &&
		follow_alias(r->follow, &search->found) != ALIAS_SAME))
		(void)position_find(m, search->aliases_checked, try_alias,
		    search);
	if (search->status == BK_OK && !search->aliases_checked)
		remember_versions(search, m);
	search->aliases_checked = true;
	r->found_in_last = *r->found_key != '\0' && search->walk.is_last;
	if (r->single)
		(void)strlcpy(r->adopted_key, r->found_key,
		    sizeof(r->adopted_key));
	return (search->status);
}

static bool
on_confirmed_entry(void *arg, const struct bk_read_entry *entry)
{
	struct bk_ledger_meta *m = arg;

	m->length = entry->header.length;
	return (true);
}

/* A dry run cannot close an open ledger, and takes its confirmed entries for
 * all. Change `m` as if the ledger were closed after them. */
static enum bk_status
measure(const struct search *search, struct bk_ledger_meta *m)
{
	static const struct bk_read_options as_stored;
	struct bk_reader *reader;
	enum bk_status status = bk_reader_open(&search->r->s->client,
	    search->walk.at.ledger_id, &search->r->o->params.password, &reader);

	m->state = BK_LEDGER_CLOSED;
	m->length = 0;
	if (status == BK_OK && (m->last_entry = bk_reader_lac(reader)) >= 0)
		status = bk_reader_scan(reader, m->last_entry, m->last_entry,
		    &as_stored, on_confirmed_entry, m);
	bk_reader_free(reader);
	return (status);
}

static bool
precedes_rotation(void *follow, const char *key, const struct position *p)
{
	(void)key;
	return (follow_may_continue(follow, p));
}

/* Examine one ledger, and set search->done unless older ones are needed. */
static enum bk_status
examine(struct search *search, struct bk_ledger_meta *m)
{
	const struct position *found = &search->found;
	struct resume *r = search->r;
	enum bk_status status = BK_OK;
	bool is_read_only = r->o->dry_run || search->is_foreign;
	struct position p;

	if (search->is_foreign && *r->found_key == '\0' &&
	    (!search->walk.is_last ||
		!position_find(m, false, precedes_rotation, r->follow))) {
		search->done = true;
		return (BK_OK);
	}
	if (*r->found_key == '\0' && !check_origin(search, m))
		return (BK_OK);
	if ((m->state != BK_LEDGER_CLOSED || search->walk.is_parked) &&
	    search->predecessor != NULL && !is_read_only &&
	    (status = close_inherited(search, m)) != BK_OK)
		return (status);
	if (m->state != BK_LEDGER_CLOSED && search->walk.is_last) {
		/* The ledger's end is unknown. Opening the log will recover and
		 * close it, and the search is then repeated. */
		if (!is_read_only) {
			r->valid = false;
			search->done = true;
			return (BK_OK);
		}
		status = measure(search, m);
	} else {
		status = bk_position_measure(&r->s->client,
		    search->walk.at.ledger_id, r->o->params.keyring,
		    !is_read_only && !search->walk.is_parked, m);
	}
	if (status == BK_OK && *r->found_key == '\0' &&
	    search->predecessor != NULL)
		(void)position_find(m, false, try_inherited, search);
	else if (status == BK_OK && *r->found_key == '\0')
		status = find_position(search, m);
	if (status != BK_OK || *r->found_key == '\0')
		return (status);
	search->done = !found->generations[found->current].before_delim ||
	    resume_continues(r, found);
	if (search->done || !position_is_source(m, r->found_key))
		return (BK_OK);
	search->done = true;
	if (position_get(m, r->found_key, &p) == BK_OK && p.id == found->id)
		return (resume_read_last_lines(search, m));
	return (BK_OK);
}

enum bk_status
resume_search_log(struct search *search)
{
	struct bk_runtime *s = search->r->s;
	struct backward *b = &search->walk;
	enum bk_status status;

	backward_open(b, s,
	    search->predecessor != NULL ? search->predecessor->log :
					  search->r->o->target,
	    DELETED_IS_SKIPPED);
	search->r->creates_log |=
	    b->status == BK_ENONAME && search->predecessor == NULL;
	if (b->status == BK_OK && search->predecessor == NULL)
		search->r->is_unfinished =
		    bk_named_log_reader_chain(b->log)->state ==
		    BK_CHAIN_WRITING;
	while (!search->done && backward_next(b)) {
		bool needs_copy = b->is_last && search->newest != nullptr;

		if (needs_copy)
			xcheck(bk_ledger_meta_copy(search->newest, &b->meta));
		b->status = examine(search, &b->meta);
	}
	status = backward_close(b);
	free(search->rejected);
	if (status == BK_ENONAME)
		status = BK_OK;
	return (status == BK_OK ? bk_fiber_check(s->env) : status);
}
