/* restored.c - adds and removes the "restored from a backup" mark in ledger
 * metadata. */
#include "bk-ledger/common/ledger/restored.h"

#include "client/core/lost.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/named_log.h"
#include "client/walk/restored_log.h"
#include "meta/ledger/all_ledgers.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sysexits.h>

/* Add or remove the "restored from a backup" mark in the metadata of an open
 * ledger. Return whether `m` was changed. */
static bool
set_mark(struct bk_ledger_meta *m, bool marked)
{
	const struct bk_custom *c = bk_ledger_meta_custom(m, BK_RESTORED_KEY);

	if (m->state == BK_LEDGER_CLOSED || marked == (c != NULL))
		return (false);
	if (c == NULL)
		return (
		    bk_ledger_meta_set_custom(m, BK_RESTORED_KEY, "1", 1) == 0);
	bk_ledger_meta_remove_custom(m, BK_RESTORED_KEY);
	return (true);
}

/* Like set_mark(), for BK_COPIED_KEY in any ledger of a named log. */
static bool
set_copied(struct bk_ledger_meta *m, bool marked)
{
	if (!bk_ledger_has_chain(m) ||
	    marked == (bk_ledger_meta_custom(m, BK_COPIED_KEY) != NULL))
		return (false);
	if (marked)
		return (
		    bk_ledger_meta_set_custom(m, BK_COPIED_KEY, "1", 1) == 0);
	bk_ledger_meta_remove_custom(m, BK_COPIED_KEY);
	return (true);
}

/* Return whether `m` was changed. */
static bool
set_marks(struct bk_ledger_meta *m, bool marked)
{
	bool changed = set_mark(m, marked);

	return (set_copied(m, marked) || changed);
}

/* Like set_mark(), for the record of a named log with retention. Also drop its total, which
 * may count ledgers that the backup lacks. */
static bool
set_chain_mark(struct bk_chain *c, bool marked)
{
	uint64_t before = c->restored;
	bool had_total = c->total.to > 0;

	marked &= c->keep_age_ms > 0 || c->keep_bytes > 0 || c->keep_count > 0;
	c->restored = marked ? c->count : 0;
	c->total = (struct bk_chain_total){0};
	return (c->restored != before || had_total);
}

struct bk_bytes
restored_recode(struct bk_bytes data, bool marked, struct bk_buf *buf)
{
	struct bk_ledger_meta m;
	struct bk_chain c;

	bk_buf_init(buf);
	if (bk_ledger_meta_decode(data, &m, NULL) == BK_OK &&
	    set_marks(&m, marked) && bk_ledger_meta_encode(&m, buf) == 0)
		data = bk_buf_content(buf);
	else if (bk_chain_decode(data, &c) == BK_OK &&
	    set_chain_mark(&c, marked) && bk_chain_encode(&c, buf) == 0)
		data = bk_buf_content(buf);
	bk_ledger_meta_fini(&m);
	return (data);
}

/* Move the marks to the end of the custom keys, whose order is encoded. */
static struct bk_bytes
normalize(struct bk_bytes data, struct bk_buf bufs[2])
{
	data = restored_recode(data, false, &bufs[0]);
	return (restored_recode(data, true, &bufs[1]));
}

bool
restored_equal(struct bk_bytes a, struct bk_bytes b)
{
	struct bk_buf bufs[4];
	bool equal = bk_bytes_equal(normalize(a, bufs), normalize(b, bufs + 2));

	for (size_t i = 0; i < 4; i++)
		bk_buf_fini(&bufs[i]);
	return (equal);
}

static enum bk_status
update(struct bk_runtime *s, int64_t id, bk_update_fn *decide, void *arg)
{
	struct bk_ledger_meta m = {0};
	int32_t version = -1;
	enum bk_status status =
	    bk_ledger_update(&s->tree, id, decide, arg, &m, &version);

	bk_ledger_meta_fini(&m);
	return (status);
}

static enum bk_update
add_mark(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	(void)arg;
	*status = BK_OK;
	return (set_mark(m, true) ? BK_UPDATE_WRITE : BK_UPDATE_DONE);
}

static enum bk_update
remove_mark(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	(void)arg;
	*status = BK_OK;
	bk_ledger_meta_remove_custom(m, BK_RESTORED_KEY);
	return (BK_UPDATE_WRITE);
}

enum bk_status
restored_unmark(struct bk_runtime *s, int64_t ledger_id)
{
	enum bk_status status = update(s, ledger_id, remove_mark, NULL);

	return (status == BK_ENOLEDGER ? BK_OK : status);
}

/* Skip deleted ledgers and damaged metadata. "bk-ledger check" reports the
 * damage later. */
static enum bk_status
mark_ledger(void *runtime, struct bk_visit *v)
{
	enum bk_status status = BK_OK;

	if (v->status == BK_OK && v->meta.state != BK_LEDGER_CLOSED)
		status = update(runtime, v->id, add_mark, NULL);
	return (
	    status == BK_ENOLEDGER || status == BK_EBADMETA ? BK_OK : status);
}

static enum bk_status
mark_log(const struct bk_tree *t, const char *name)
{
	struct bk_chain_snapshot at, next;
	int64_t id;
	enum bk_status status = bk_named_log_lookup(t, name, &id);

	while (status == BK_OK &&
	    (status = bk_chain_read(t, id, BK_NO_WATCH, &at)) == BK_OK) {
		next = at;
		if (!set_chain_mark(&next.chain, true) ||
		    (status = bk_chain_commit(t, &at, &next, NULL, 0)) !=
			BK_EVERSION)
			break;
		status = BK_OK;
	}
	return (status == BK_ENONODE || status == BK_EBADMETA ? BK_OK : status);
}

int
restored_mark_all(struct bk_runtime *s)
{
	enum bk_status status = bk_all_ledgers_visit(&s->tree, mark_ledger, s);
	struct bk_node names = {0};

	if (status == BK_OK)
		status = bk_named_logs_list(&s->client, &names);
	for (size_t i = 0; status == BK_OK && i < names.nchildren; i++)
		status = mark_log(&s->tree, names.children[i]);
	bk_node_fini(&names);
	return (status == BK_OK ?
		EX_OK :
		bk_runtime_fail(status,
		    "cannot flag the metadata of open ledgers as coming "
		    "from a backup"));
}

static enum bk_update
add_loss(void *arg, struct bk_ledger_meta *m, enum bk_status *status)
{
	bool *gave_up = arg;

	if (!bk_lost_is_suspected(m))
		return (BK_UPDATE_DONE);
	*gave_up = true;
	*status = BK_ENOMEM;
	return (bk_ledger_meta_set_custom(m, BK_LOST_END_KEY, "-1", 2) == 0 ?
		BK_UPDATE_WRITE :
		BK_UPDATE_STOP);
}

enum bk_status
restored_give_up(struct bk_runtime *s, int64_t ledger_id)
{
	bool gave_up = false;
	enum bk_status status = update(s, ledger_id, add_loss, &gave_up);

	if (status == BK_OK && gave_up)
		(void)printf("%" PRId64 "\t0-\tlost\n", ledger_id);
	return (status);
}

static bool
has_expired(struct bk_runtime *s, struct bk_named_log_reader *log, int64_t id)
{
	struct bk_reader *r = NULL;
	bool expired = bk_reader_open(&s->client, id, NULL, &r) == BK_OK &&
	    bk_restored_has_expired(log, id, r);

	bk_reader_free(r);
	return (expired);
}

static int64_t
first_survivor(struct bk_runtime *s, const char *name)
{
	struct bk_named_log_reader *log;
	struct bk_named_log_ledger at;
	int64_t survivor = -1;
	enum bk_status status;

	if (bk_named_log_reader_open(&s->client, name, &log) != BK_OK)
		return (-1);
	status = bk_named_log_reader_at(log, 0, &at);
	while (status == BK_OK && has_expired(s, log, at.ledger_id))
		if ((status = bk_named_log_reader_at(log, at.position + 1,
			 &at)) == BK_OK)
			survivor = at.ledger_id;
	bk_named_log_reader_free(log);
	return (survivor);
}

bool
restored_is_expired(struct bk_runtime *s, int64_t ledger_id,
    const struct bk_ledger_meta *m, struct restored_survivor *survivor)
{
	struct bk_bytes name = bk_ledger_log_name(m);

	if (name.len == 0)
		return (false);
	if (!bk_bytes_equal(name, bk_text_bytes(survivor->log))) {
		(void)snprintf(survivor->log, sizeof(survivor->log), "%.*s",
		    (int)name.len, (const char *)name.data);
		survivor->id = first_survivor(s, survivor->log);
	}
	return (ledger_id < survivor->id);
}
