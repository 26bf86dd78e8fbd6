/*
 * resume.c - searches the ledgers of a named log, newest first, for the
 * position up to which a file is stored.
 *
 * It also reads the file's last stored line from the log, to recognize the file
 * after a rotation. The first line alone is not enough, because every version
 * of the file may start with the same header.
 */
#include "bk-add/resume.h"

#include "base/log.h"
#include "bk-add/rotation.h"
#include "client/core/placement.h"
#include "client/core/weakref.h"
#include "client/name/named_log.h"

#include <bsd/string.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

struct resume {
	struct bk_session *s;
	const struct options *o;
	struct follow *follow;
	char key[POSITION_KEY_SIZE];

	/* The search in progress. `search` is NULL if there is none. */
	struct bk_weakref *search;
	struct bk_named_log_reader *log;
	struct bk_reader *reader;
	/* Index of the ledger being searched, within the named log. The search
	 * goes from the newest ledger to the oldest. */
	uint64_t next;
	/* True once the search has checked, with is_alias(), whether a position
	 * stored under another path or host name refers to this file. */
	bool aliases_checked;
	int64_t ledger_id;
	bk_done_cb *cb;
	void *arg;

	/* The result of the search. `valid` is false if the log's last ledger
	 * was still open. `found_key` is the metadata key of the position, or
	 * "" if there is none. It differs from `key` if the file was recorded
	 * under another path or host name. */
	bool valid;
	char found_key[POSITION_KEY_SIZE];
	struct position found;
	/* True if the file's saved read position was found in the newest ledger
	 * of the named log. */
	bool found_in_last;

	/* `started` is true once follow_seek() has been called. `base` is the
	 * file position in the log's metadata from which reading continues;
	 * base.id is 0 if the log had no position for the file. */
	bool started;
	struct position base;
	/* The random id of the file position that this process last put in a
	 * new ledger's metadata. The process uses it to recognize its own
	 * position, because it may not know whether that ledger was added to
	 * the log. */
	uint64_t written;
};

static void search_older(struct resume *r);

void
resume_cancel(struct resume *r)
{
	bk_weakref_invalidate(r->search);
	bk_named_log_reader_free(r->log);
	bk_reader_free(r->reader);
	r->search = NULL;
	r->log = NULL;
	r->reader = NULL;
}

/* Return whether reading can continue without a seek, given that the log has
 * stored the file up to the position `p`. That is so if this process recorded
 * `p` itself or has already resumed from `p`. */
static bool
continues(const struct resume *r, const struct position *p)
{
	return (r->started &&
	    ((p->id != 0 && p->id == r->written) ||
		(p->id == r->base.id && p->offset == r->base.offset)));
}

static void
finish(struct resume *r, enum bk_status status)
{
	resume_cancel(r);
	if (status == BK_OK && r->valid && !continues(r, &r->found)) {
		r->started = true;
		r->base = r->found;
		r->written = 0;
		if (r->found.repeats_ledger)
			bk_log(BK_LOG_WARNING,
			    "%s: lines may be repeated in the log: the last "
			    "entry of ledger %" PRId64 " is lost; storing all "
			    "lines of that ledger again",
			    r->o->resume, r->ledger_id);
		if (!follow_seek(r->follow,
			*r->found_key != '\0' ? &r->found : NULL))
			status = BK_ESYS;
	}
	r->cb(r->arg, status);
}

/* The functions below read back from the log the file's last stored line, which
 * helps to recognize the file. */

static bool
on_last_line(void *arg, const struct bk_read_entry *entry)
{
	struct resume *r = arg;
	const struct bk_keyring *keyring = r->o->params.keyring;
	struct sample s = {
	    .end = r->found.offset - (int64_t)entry->payload.len};

	if (entry->payload.len == 0)
		return (true);
	sample_append(&s, entry->payload);
	if (r->found.key_id == -1)
		r->found.last = sample_fingerprint(&s, NULL);
	for (size_t i = 0; keyring != NULL && i < keyring->nkeys; i++)
		if (keyring->keys[i].id == r->found.key_id)
			r->found.last =
			    sample_fingerprint(&s, &keyring->keys[i]);
	return (true);
}

/* Finish the search after reading the file's last stored line from the log.
 * That line only helps to identify the file, so ignore a failed read. If too
 * few bookies are writable, however, the cause is probably an outage, so fail
 * the search. */
static void
on_last_line_read(void *arg, enum bk_status status)
{
	struct resume *r = arg;

	if (status != BK_OK && r->reader != NULL)
		finish(r,
		    bk_placement_check_writable(&r->s->client,
			bk_reader_meta(r->reader)->ack_quorum));
	else
		finish(r, BK_OK);
}

static void
on_ledger_opened(void *arg, enum bk_status status, struct bk_reader *reader)
{
	struct resume *r = bk_weakref_release(arg);
	struct bk_read_options options = {0};
	const struct bk_ledger_meta *m;

	if (r == NULL) {
		bk_reader_free(reader);
		return;
	}
	if (status != BK_OK) {
		finish(r, bk_response_lost(status) ? status : BK_OK);
		return;
	}
	r->reader = reader;
	m = bk_reader_meta(reader);
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL &&
	    (options.keyring = r->o->params.keyring) == NULL)
		finish(r, BK_ESEALED);
	else
		bk_reader_read(reader, m->last_entry, m->last_entry, &options,
		    on_last_line, on_last_line_read, r);
}

/* The functions below search the metadata of the ledgers. */

/* Return whether a position that was recorded under another path or host name
 * refers to this file or one of its rotated versions. */
static bool
is_alias(const struct resume *r, const struct position *p)
{
	struct location at;

	if (p->head.len == 0 ||
	    rotation_locate(r->o->resume, p, r->o->params.keyring, &at) == -1)
		return (false);
	if (at.fd != -1)
		(void)close(at.fd);
	return (at.same_file);
}

static bool
is_last_ledger(const struct resume *r)
{
	return (r->next + 1 == bk_named_log_reader_chain(r->log)->count);
}

/* Look for the file's position in one ledger's metadata. If the file's own
 * metadata key is absent, test whether a position recorded under another path
 * or host name refers to this file. Each test lists the file's directory, which
 * is slow, so skip the positions that were already tested in a newer ledger. */
static enum bk_status
find_position(struct resume *r, const struct bk_ledger_meta *m)
{
	const char *key = r->key;
	struct position p;
	enum bk_status status = position_get(m, key, &p);
	bool source_only = r->aliases_checked;

	for (size_t i = 0; status == BK_ENOENTRY && i < m->ncustom; i++) {
		key = m->custom[i].key;
		if (!position_is_key(key) ||
		    (source_only && !position_is_source(m, key)))
			continue;
		r->aliases_checked = true;
		if (position_get(m, key, &p) == BK_OK && is_alias(r, &p))
			status = BK_OK;
	}
	if (status == BK_OK) {
		(void)strlcpy(r->found_key, key, sizeof(r->found_key));
		r->found = p;
		r->found_in_last = is_last_ledger(r);
	}
	return (status == BK_ENOENTRY ? BK_OK : status);
}

static void
on_ledger_read(void *arg, enum bk_status status, const struct bk_ledger_meta *m,
    int32_t version)
{
	struct resume *r = bk_weakref_release(arg);
	struct position p;

	(void)version;
	if (r == NULL)
		return;
	if (status == BK_ENOLEDGER) {
		search_older(r);
		return;
	}
	if (status == BK_OK && m->state != BK_LEDGER_CLOSED &&
	    is_last_ledger(r)) {
		/* The last ledger is still open, so its end is unknown. Mark
		 * the result as invalid. Opening the log will recover and close
		 * that ledger, and the search is then repeated. */
		r->valid = false;
		finish(r, BK_OK);
		return;
	}
	if (status == BK_OK && *r->found_key == '\0')
		status = find_position(r, m);
	if (status != BK_OK ||
	    (*r->found_key != '\0' &&
		(!r->found.before_delim || continues(r, &r->found))))
		finish(r, status);
	else if (*r->found_key == '\0' || !position_is_source(m, r->found_key))
		search_older(r);
	else if (position_get(m, r->found_key, &p) == BK_OK &&
	    p.id == r->found.id)
		bk_reader_open(&r->s->client, r->ledger_id,
		    &r->o->params.password, on_ledger_opened,
		    bk_weakref_acquire(r->search));
	else
		finish(r, BK_OK);
}

static void
on_ledger_found(void *arg, enum bk_status status,
    const struct bk_named_log_ledger *ledger)
{
	struct resume *r = arg;

	if (status != BK_OK || ledger->position != r->next) {
		/* End the search. A missing ledger is not an error: the older
		 * part of the log has been deleted. */
		finish(r, status == BK_ENOENTRY ? BK_OK : status);
		return;
	}
	r->ledger_id = ledger->ledger_id;
	bk_ledger_read(&r->s->tree, r->ledger_id, BK_NO_WATCH, on_ledger_read,
	    bk_weakref_acquire(r->search));
}

static void
search_older(struct resume *r)
{
	if (r->next <= bk_named_log_reader_chain(r->log)->first)
		finish(r, BK_OK);
	else
		bk_named_log_reader_at(r->log, --r->next, on_ledger_found, r);
}

static void
on_log_opened(void *arg, enum bk_status status, struct bk_named_log_reader *log)
{
	struct resume *r = bk_weakref_release(arg);

	if (r == NULL) {
		bk_named_log_reader_free(log);
	} else if (status != BK_OK) {
		finish(r, status == BK_ENONAME ? BK_OK : status);
	} else {
		r->log = log;
		r->next = bk_named_log_reader_chain(log)->count;
		search_older(r);
	}
}

void
resume_search(struct resume *r, bk_done_cb *cb, void *arg)
{
	r->cb = cb;
	r->arg = arg;
	r->valid = true;
	r->aliases_checked = r->found_in_last = false;
	*r->found_key = '\0';
	r->found = (struct position){0};
	if ((r->search = bk_weakref_new(r)) == NULL)
		cb(arg, BK_ENOMEM);
	else
		bk_named_log_reader_open(&r->s->client, r->o->target,
		    on_log_opened, bk_weakref_acquire(r->search));
}

bool
resume_is_recorded(const struct resume *r)
{
	return (r->found_in_last && strcmp(r->found_key, r->key) == 0);
}

/* Return whether the file position that resume_search() found is still valid,
 * given the log's last ledger `previous`. The position is stale if another
 * process has since stored more of the file, or if `previous` was open during
 * the search. */
static bool
is_current(struct resume *r, const struct bk_ledger_meta *previous)
{
	struct position p;
	enum bk_status status = position_get(previous, r->key, &p);

	if (status == BK_ENOENTRY && *r->found_key != '\0')
		status = position_get(previous, r->found_key, &p);
	if (!r->valid || status != BK_OK)
		return (r->valid && status == BK_ENOENTRY);
	if (!continues(r, &p))
		return (false);
	r->base = p;
	return (true);
}

enum bk_status
resume_describe(struct resume *r, const struct bk_ledger_meta *previous,
    struct bk_ledger_meta *next)
{
	struct position p;

	if (!is_current(r, previous))
		return (BK_EVERSION);
	follow_position(r->follow, &p);
	r->s->env->ops->random(r->s->env, &p.id, sizeof(p.id));
	r->written = p.id |= 1;
	bk_ledger_meta_remove_custom(next, r->found_key);
	return (position_set_source(next, r->key, &p));
}

struct resume *
resume_new(struct bk_session *s, const struct options *o, struct follow *follow)
{
	struct resume *r = calloc(1, sizeof(*r));

	if (r == NULL)
		return (NULL);
	r->s = s;
	r->o = o;
	r->follow = follow;
	position_key(o->resume, r->key);
	return (r);
}

void
resume_free(struct resume *r)
{
	if (r != NULL)
		resume_cancel(r);
	free(r);
}
