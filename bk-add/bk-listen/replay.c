/* replay.c - finds how far the saved files are stored, and reads the rest. */
#include "bk-add/bk-listen/replay.h"

#include "base/log/log.h"
#include "base/xalloc.h"
#include "bk-add/writer/append/backward.h"
#include "bk-add/writer/append/tracker.h"
#include "client/core/placement.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/recovery/recover.h"
#include "client/name/shipper_state.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

/* The search examines this many ledgers. Lines in older ones are stored again. */
#define SEARCH_MAX 256

/* The value of BK_SAVED_LINES_KEY. */
struct position {
	int64_t file;  /* The file's short id. */
	int64_t first; /* The index of the ledger's first line in that file. */
};

struct comparison {
	struct bk_buf expected;
	bool is_equal;
};

static bool
compare(void *arg, const struct bk_read_entry *entry)
{
	struct comparison *c = arg;

	c->is_equal =
	    bk_bytes_equal(entry->payload, bk_buf_content(&c->expected));
	return (true);
}

/* Skip the lines that were in flight when the file was saved, and that its ledger has up to
 * the entry `last`. The last of them is compared, because a restore can reuse ledger ids. */
static enum bk_status
skip_in_flight(struct saved_file *f, struct backward *b, int64_t last)
{
	const struct bk_ledger_params *params = &f->owner->o->params;
	const struct bk_read_options options = {
	    .keyring = f->is_sealed ? params->keyring : NULL};
	struct comparison c = {0};
	struct bk_reader *reader;
	struct saved_line line;
	enum bk_status status;
	uint64_t n = 0;

	while (saved_file_get(f, &line) && line.entry_id >= 0 &&
	    line.entry_id <= last)
		n++;
	saved_file_seek(f, n > 0 ? n - 1 : 0);
	if (n == 0 || !saved_file_get(f, &line))
		return (BK_OK);
	/* The reader's decryption would overwrite the line. */
	xbuf_put(&c.expected, line.payload.data, line.payload.len);
	status = bk_reader_open(&b->s->client, f->ledger_id, &params->password,
	    &reader);
	if (status == BK_OK)
		status = bk_reader_scan(reader, line.entry_id, line.entry_id,
		    &options, compare, &c);
	bk_reader_free(reader);
	bk_buf_fini(&c.expected);
	if (!c.is_equal)
		saved_file_seek(f, 0);
	return (status);
}

/* If the current ledger of `b` has lines of the file, skip them and return true. */
static bool
skip_ledger(struct saved_file *f, struct backward *b)
{
	struct bk_client *c = &b->s->client;
	int64_t last = b->meta.last_entry;
	struct position at;
	bool is_replay =
	    bk_ledger_numbers_get(&b->meta, BK_SAVED_LINES_KEY, &at, 2) == 2 &&
	    at.file == saved_file_short_id(f);

	if (!is_replay && b->at.ledger_id != f->ledger_id)
		return (false);
	/* The ledger's writer has ended, because it no longer locks the file. */
	if (b->meta.state != BK_LEDGER_CLOSED)
		b->status = bk_recover(c, b->at.ledger_id,
		    &f->owner->o->params.password, &last, NULL);
	if (b->status == BK_OK && is_replay)
		saved_file_seek(f, (uint64_t)at.first + (uint64_t)(last + 1));
	else if (b->status == BK_OK)
		b->status = skip_in_flight(f, b, last);
	/* Outside an outage, the lines of an unreadable ledger are stored again. */
	if (b->status != BK_OK)
		b->status = bk_placement_check_writable(c, b->meta.ack_quorum);
	return (true);
}

static enum bk_status
skip_stored(struct saved_file *f, struct bk_runtime *s)
{
	struct backward b;

	backward_open(&b, s, f->owner->o->target, DELETED_IS_SKIPPED);
	for (int i = 0; i < SEARCH_MAX && backward_next(&b); i++)
		if (skip_ledger(f, &b))
			break;
	return (backward_close(&b) == BK_ENONAME ? BK_OK : b.status);
}

static void
begin_file(struct replay *p)
{
	p->stored = replay_is_active(p) ? p->files[p->current].count : 0;
	p->last_ms = 0;
}

enum bk_status
replay_search(struct replay *p, struct saved_owner *owner, struct bk_runtime *s)
{
	enum bk_status status = BK_OK;

	replay_fini(p);
	if (owner->instance == NULL)
		status = bk_tree_instance(&s->tree, &owner->instance);
	/* If the instance id cannot be read, the cluster's URI identifies the files. */
	if (!bk_waiting_can_help(status))
		status = BK_OK;
	if (status == BK_OK)
		p->files = saved_files_open(owner, &p->n);
	for (size_t i = 0; i < p->n && status == BK_OK; i++)
		status = skip_stored(&p->files[i], s);
	begin_file(p);
	return (status);
}

void
replay_fini(struct replay *p)
{
	for (size_t i = p->current; i < p->n; i++)
		saved_file_close(&p->files[i]);
	free(p->files);
	*p = (struct replay){0};
}

enum bk_input_result
replay_next(struct replay *p, struct bk_input_item *item)
{
	while (replay_is_active(p)) {
		struct saved_file *f = &p->files[p->current];
		const struct options *o = f->owner->o;
		struct saved_line line;

		if (saved_file_get(f, &line)) {
			/* Without --line-time, keep the times ascending, because
			 * each earlier time would start a new ledger. */
			p->last_ms = o->feed.input.framing.line_time ?
			    line.time_ms :
			    MAX(p->last_ms, line.time_ms);
			*item = (struct bk_input_item){
			    .cut = {.payload = line.payload,
				.ended = true,
				.time.ms = p->last_ms}};
			return (BK_INPUT_ITEM);
		}
		assert(p->stored <= f->count);
		if (p->stored < f->count)
			return (BK_INPUT_WAIT);
		bk_log(BK_LOG_INFO, "%s: stored the saved lines of %s",
		    o->target, f->path);
		saved_file_remove(f);
		p->current++;
		p->needs_ledger = true;
		begin_file(p);
	}
	return (BK_INPUT_END);
}

enum bk_status
replay_describe(struct replay *p, struct bk_ledger_meta *m)
{
	struct position at = {.first = (int64_t)p->stored};

	p->needs_ledger = false;
	if (!replay_is_active(p))
		return (BK_OK);
	at.file = saved_file_short_id(&p->files[p->current]);
	return (bk_ledger_numbers_set(m, BK_SAVED_LINES_KEY, &at, 2) == 0 &&
		    bk_ledger_mark_line_times(m, 0) == 0 ?
		BK_OK :
		BK_ENOMEM);
}
