/* stored.c - implements stored.h with the readers of named logs and ledgers. */
#include "bk-add/bk-ship/follow/stored.h"

#include "bk-add/writer/append/backward.h"
#include "client/name/shipper_state.h"

#include <string.h>
#include <sys/param.h>

enum bk_status
stored_each_ledger(const struct stored_log *log,
    bool (*each)(void *arg, int64_t ledger_id, const struct progress *start),
    void *arg)
{
	struct progress start;
	struct backward b;

	backward_open(&b, log->s, log->o->target, DELETED_IS_SKIPPED);
	while (backward_next(&b))
		if (position_get_start(&b.meta, &start) &&
		    !each(arg, b.at.ledger_id, &start))
			break;
	return (backward_close(&b));
}

struct stored_lengths
stored_lengths_of(const struct bk_ledger_meta *m)
{
	bool is_encrypted = bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL;

	return ((struct stored_lengths){.has_gaps = bk_ledger_has_gaps(m),
	    .overhead = is_encrypted ? BK_ENCRYPT_OVERHEAD : 0});
}

int64_t
stored_gap(struct stored_lengths *l, const struct bk_read_entry *e)
{
	int64_t before = l->before,
		size = l->overhead + (int64_t)e->payload.len;

	l->before = MAX(0, e->header.length);
	return (l->has_gaps && l->before > before ?
		MAX(0, l->before - before - size) :
		0);
}

struct line_callback {
	const struct bk_framing_spec *framing;
	bool (*each)(void *arg, struct bk_bytes line);
	void *arg;
	struct stored_lengths lengths;
};

static bool
on_entry(void *arg, const struct bk_read_entry *entry)
{
	struct line_callback *callback = arg;
	const struct bk_framing_spec *f = callback->framing;
	struct bk_bytes rest = entry->payload;
	int64_t gap = stored_gap(&callback->lengths, entry);
	const uint8_t *end;

	if (gap > 0)
		(void)callback->each(callback->arg,
		    (struct bk_bytes){NULL, (size_t)gap});
	/* An earlier run may have used --multiline, even if this one does not. */
	while (rest.len > 0 &&
	    (end = memmem(rest.data, rest.len, f->delim, f->delim_len)) !=
		NULL) {
		size_t len = (size_t)(end - rest.data);

		if (!callback->each(callback->arg,
			(struct bk_bytes){rest.data, len}))
			return (false);
		rest = (struct bk_bytes){end + f->delim_len,
		    rest.len - len - f->delim_len};
	}
	return (callback->each(callback->arg, rest));
}

enum bk_status
stored_each_line(const struct stored_log *log, int64_t ledger_id,
    bool (*each)(void *arg, struct bk_bytes line), void *arg)
{
	struct line_callback callback = {&log->o->feed.input.framing, each, arg,
	    {}};
	struct bk_read_options options = {0};
	struct bk_reader *reader;
	enum bk_status status = bk_reader_open(&log->s->client, ledger_id,
	    &log->o->params.password, &reader);
	int64_t last;

	if (status != BK_OK)
		return (status);
	last = bk_reader_lac(reader);
	callback.lengths = stored_lengths_of(bk_reader_meta(reader));
	if (!bk_reader_closed(reader) && ledger_id == log->ledger_id) {
		options.unconfirmed = true;
		last = log->entry_id;
	}
	if (bk_ledger_meta_custom(bk_reader_meta(reader), BK_ENCRYPT_MARK) !=
	    NULL)
		options.keyring = log->o->params.keyring;
	if (last >= 0)
		status = bk_reader_scan(reader, 0, last, &options, on_entry,
		    &callback);
	bk_reader_free(reader);
	return (status);
}
