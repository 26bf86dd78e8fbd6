/*
 * resume.c - moves the reader to the position up to which a file is stored. That position
 * is in the file's own log, in the log of its former path, or in that of another host.
 */
#include "bk-add/bk-ship/files/resume_impl.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/loss/loss.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* Move the reader to the position that the search has found. */
static enum bk_status
seek(const struct search *search)
{
	const struct position *found = &search->found;
	struct resume *r = search->r;

	r->started = true;
	resume_set_base(r, found);
	r->written = 0;
	if (search->predecessor == NULL && r->predecessor != NULL &&
	    search->place != 0 && search->place == r->predecessor->ceded) {
		r->found_in_last = false;
		return (follow_seek(r->follow, NULL, false) ? BK_OK : BK_ESYS);
	}
	if (search->has_namesake && *r->found_key == '\0')
		loss_warn(
		    "%s: lines may be missing from the log if the host name or the path has "
		    "changed: the position of a file with this name fits no file here, so "
		    "older rotated files are not stored",
		    r->o->source);
	if (search->may_repeat && *r->found_key == '\0')
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be repeated in the log: the file begins with lines "
		    "that were stored from another file, but may not be a copy of that file",
		    r->o->source);
	if (found->repeats_ledger)
		bk_log(BK_LOG_WARNING,
		    "%s: lines may be repeated in the log: the last "
		    "entry of a ledger is lost; storing all "
		    "lines of that ledger again",
		    r->o->source);
	return (
	    follow_seek(r->follow, resume_found_position(search), r->single) ?
		BK_OK :
		BK_ESYS);
}

/* Like seek(), but prefer the position in the predecessor if that log had the file
 * last. */
static enum bk_status
seek_inherited(const struct search *own)
{
	struct resume *r = own->r;
	struct search search = {.r = r, .predecessor = r->predecessor};
	char key[POSITION_KEY_SIZE];
	enum bk_status status;
	bool inherits;

	memcpy(key, r->found_key, sizeof(key));
	*r->found_key = '\0';
	if ((status = resume_search_log(&search)) != BK_OK)
		return (status);
	inherits = *r->found_key != '\0' &&
	    (*key == '\0' || search.moves > own->moves ||
		(own->place != 0 && r->predecessor->place != 0 &&
		    own->place != search.place));
	if (inherits) {
		bk_log(BK_LOG_INFO,
		    "%s: continuing after the lines that the log %s has",
		    r->o->source, r->predecessor->log);
		status = seek(&search);
		resume_set_base(r, &own->found);
		r->moves = MAX(search.moves, own->moves) + 1;
		r->found_in_last = false;
	}
	memcpy(r->found_key, key, sizeof(key));
	return (inherits ? status : seek(own));
}

/* The state of seek_first(). */
struct first_run {
	const struct search *own;
	enum bk_status status;
};

/* Continue from the position in another host's log if it refers to this file. Ignore a log
 * that cannot be read, so that one host's fault does not stop the others. */
static bool
try_other_host(void *arg, char *log)
{
	struct first_run *run = arg;
	struct resume *r = run->own->r;
	struct predecessor from = {0};
	struct search search = {.r = r,
	    .predecessor = &from,
	    .is_foreign = true};
	enum bk_status status;

	from.log = log;
	status = resume_search_log(&search);
	run->status = bk_fiber_check(r->s->env);
	if (run->status == BK_OK && *r->found_key != '\0') {
		bk_log(BK_LOG_INFO,
		    "%s: the host name has changed; continuing after the lines that the log %s has",
		    r->o->source, log);
		run->status = seek(&search);
		resume_set_base(r, &run->own->found);
	} else if (run->status == BK_OK && status != BK_OK &&
	    bk_waiting_can_help(status)) {
		loss_warn(
		    "%s: rotated lines may be missing from the log if this host wrote %s under a former name: %s",
		    r->o->source, log, bk_status_text(status));
	}
	*r->found_key = '\0';
	return (r->started || run->status != BK_OK);
}

/* Like seek(), for a file that has rotated versions but no position. A run under another host
 * name may have stored only a part of them. */
static enum bk_status
seek_first(const struct search *own)
{
	struct resume *r = own->r;
	struct first_run run = {own, BK_OK};
	enum bk_status status = other_hosts_search(r->hosts, &r->s->client,
	    r->o, try_other_host, &run);

	if (bk_fiber_cancelled() ||
	    (status != BK_OK && bk_waiting_can_help(status)))
		return (status != BK_OK ? status : bk_fiber_check(r->s->env));
	return (r->started || run.status != BK_OK ? run.status : seek(own));
}

enum bk_status
resume_search(struct resume *r, struct bk_ledger_meta *newest)
{
	struct search search = {.r = r, .newest = newest};
	enum bk_status status;

	r->valid = true;
	r->found_in_last = false;
	*r->found_key = '\0';
	if ((status = resume_search_log(&search)) != BK_OK || !r->valid)
		return (status);
	if (!r->started && r->predecessor != NULL &&
	    r->predecessor->log != NULL)
		status = seek_inherited(&search);
	else if (!r->started && *r->found_key == '\0' && r->hosts != NULL &&
	    follow_may_continue(r->follow, NULL))
		status = seek_first(&search);
	else if (!resume_continues(r, &search.found) ||
	    (*r->found_key == '\0' && follow_must_start_over(r->follow)))
		status = seek(&search);
	return (status == BK_OK ? follow_settle(r->follow) : status);
}

bool
resume_is_unfinished(const struct resume *r)
{
	return (r->is_unfinished);
}

bool
resume_is_recorded(const struct resume *r)
{
	return (r->found_in_last &&
	    (r->single || strcmp(r->found_key, r->key) == 0));
}

struct resume *
resume_new(struct bk_runtime *s, const struct options *o, struct follow *follow)
{
	struct resume *r = xcalloc(1, sizeof(*r));

	r->s = s;
	r->o = o;
	r->follow = follow;
	follow_set_runtime(follow, s);
	position_key(o->source, r->key);
	return (r);
}

void
resume_inherit(struct resume *r, const struct predecessor *from,
    struct other_hosts *hosts)
{
	r->hosts = hosts;
	r->predecessor = from;
}

void
resume_free(struct resume *r)
{
	free(r);
}
