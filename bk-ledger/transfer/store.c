/*
 * store.c - stores the ledgers of an export, several at a time.
 *
 * A ledger passes through two queues. It is created while the input that follows
 * it is read. When it is the oldest, it gets its entries and joins the log. It
 * then waits for their acknowledgement and is closed, while later ledgers get
 * their entries. Only the first HELD_MAX bytes of a ledger are held in memory; the
 * rest goes from the input straight to the writer.
 */
#include "bk-ledger/transfer/store.h"

#include "base/xalloc.h"
#include "client/core/lost.h"
#include "client/ledger/ledger_times.h"
#include "client/ledger/outliers.h"
#include "client/name/earlier.h"
#include "client/name/previous_end.h"
#include "client/name/writer/named_log_params.h"
#include "crypto/encrypt.h"
#include "env/ahead.h"
#include "meta/ledger/closing_time.h"

#include <errno.h>
#include <stdlib.h>
#include <sysexits.h>

#define HELD_MAX ((size_t)1024 * 1024)
/* The limit on the bytes of the ledgers in each queue, apart from the newest. */
#define QUEUE_BYTES ((size_t)4 * 1024 * 1024)
/* The longest range of lost entries that is filled with empty ones. */
#define FILLED_GAP_MAX 16384

struct store {
	struct bk_client *c;
	struct input *in;
	const struct bk_chain *settings;
	struct staging *staging;
	/* The position that each ledger read so far had in the exported log. */
	uint64_t *positions;
	size_t n;
	struct bk_ahead creating, closing;
	size_t held, unclosed; /* The bytes of the ledgers in those queues. */
	/* The newest ledger of the staged log, if it has any. */
	struct bk_ledger_meta previous;
	struct bk_ledger_times previous_times;
};

/* The header that precedes each payload in copy.held. */
struct held_entry {
	int64_t entry_id, time_ms;
	int64_t length; /* See struct export_decoder. */
	size_t len;
};

struct copy {
	struct bk_ahead_job job;
	const struct store *store;
	struct bk_ledger_meta meta; /* As exported, but with new labels. */
	struct bk_ledger_meta previous;
	/* The times of an encrypted, lagged ledger are known only from its exported summary. */
	bool hides_times, has_times;
	struct bk_ledger_times times;
	struct bk_buf held;
	size_t bytes; /* The payload bytes passed to `writer`. */
	int64_t gaps; /* The omitted bytes that its length also includes. */
	struct bk_writer *writer;
	struct bk_event writable;
	bool
	    awaits_acks; /* `writable` is also signalled by acknowledgements. */
	enum bk_status failure; /* Why `writer` has failed, or BK_OK. */
};

static void
copy_free(struct copy *copy)
{
	bk_writer_free(copy->writer);
	bk_buf_fini(&copy->held);
	bk_ledger_meta_fini(&copy->meta);
	bk_ledger_meta_fini(&copy->previous);
	free(copy);
}

/* The functions below create, fill and close one ledger. */

static void
on_acked(void *arg, int64_t last)
{
	struct copy *copy = arg;

	(void)last;
	if (copy->awaits_acks)
		bk_event_signal(&copy->writable);
}

static void
on_writable(void *arg)
{
	struct copy *copy = arg;

	bk_event_signal(&copy->writable);
}

static void
on_failed(void *arg, enum bk_status status)
{
	struct copy *copy = arg;

	copy->failure = status;
	bk_event_signal(&copy->writable);
}

static enum bk_status
create_ledger(void *item)
{
	static const struct bk_writer_events events = {.acked = on_acked,
	    .writable = on_writable,
	    .failed = on_failed};
	static const struct bk_named_log_params defaults;
	struct copy *copy = item;
	const struct store *st = copy->store;
	const struct bk_ledger_meta *m = &copy->meta;
	struct bk_ledger_params p =
	    bk_named_log_ledger_params(&defaults, st->settings, st->c);

	p.ledger_id = -1;
	p.digest = m->digest;
	p.password = (struct bk_password){m->password, m->password_len};
	p.custom = m->custom;
	p.ncustom = m->ncustom;
	p.ctime_ms = m->has_ctime ? m->ctime_ms : 0;
	if (copy->previous.nfragments > 0)
		p.previous = &copy->previous;
	return (bk_writer_create(st->c, &p, &events, copy, &copy->writer));
}

static enum bk_status
add_entries(struct copy *copy, const struct bk_bytes *payloads, size_t n)
{
	enum bk_status status = BK_OK;
	int64_t id;

	for (size_t i = 0; i < n && status == BK_OK;) {
		struct bk_payloads more = {payloads + i + 1, n - i - 1,
		    SIZE_MAX, NULL};

		if (bk_writer_add(copy->writer, payloads[i].data,
			payloads[i].len, &id) == 0) {
			bk_writer_extend(copy->writer, &more);
			copy->bytes += payloads[i].len + more.bytes;
			i += 1 + more.count;
		} else if (errno != EAGAIN && errno != EPIPE) {
			status = BK_ENOMEM;
		} else if ((status = copy->failure) == BK_OK) {
			status = bk_event_wait(copy->store->c->env,
			    &copy->writable, BK_FOREVER);
		}
	}
	return (status);
}

static enum bk_status
skip_to(struct copy *copy, int64_t entry_id)
{
	enum bk_status status = BK_OK;

	copy->awaits_acks = true;
	while (status == BK_OK && (status = copy->failure) == BK_OK &&
	    !bk_writer_skip_to(copy->writer, entry_id))
		status = bk_event_wait(copy->store->c->env, &copy->writable,
		    BK_FOREVER);
	copy->awaits_acks = false;
	return (status);
}

/* Store an empty entry for each lost one before `entry_id`, or for the last one of a long
 * range, which can have 2^62 ids. Readers skip them, because the metadata lists them as lost. */
static enum bk_status
fill_gap(struct copy *copy, int64_t entry_id)
{
	const struct bk_bytes empty = bk_text_bytes("");
	enum bk_status status = BK_OK;

	if (entry_id - 1 - bk_writer_pushed(copy->writer) > FILLED_GAP_MAX)
		status = skip_to(copy, entry_id - 1);
	while (status == BK_OK && bk_writer_pushed(copy->writer) + 1 < entry_id)
		status = add_entries(copy, &empty, 1);
	return (status);
}

static enum bk_status
add_run(struct copy *copy, int64_t first_entry, int64_t time_ms, int64_t length,
    const struct bk_bytes *payloads, size_t n)
{
	enum bk_status status;

	bk_writer_set_time(copy->writer, time_ms);
	status = fill_gap(copy, first_entry);
	if (length >= 0) {
		int64_t gap = length - (int64_t)(copy->bytes + payloads->len) -
		    copy->gaps;

		/* A ledger's length must not shrink, whatever the file states. */
		if (gap > 0) {
			bk_writer_set_gap(copy->writer, gap);
			copy->gaps += gap;
		}
	}
	return (status == BK_OK ? add_entries(copy, payloads, n) : status);
}

static enum bk_status
add_held(struct copy *copy)
{
	enum bk_status status = BK_OK;
	struct held_entry e;

	while (status == BK_OK && bk_buf_len(&copy->held) > 0) {
		const uint8_t *head = bk_buf_head(&copy->held);

		memcpy(&e, head, sizeof(e));
		status = add_run(copy, e.entry_id, e.time_ms, e.length,
		    &(struct bk_bytes){head + sizeof(e), e.len}, 1);
		bk_buf_consume(&copy->held, sizeof(e) + e.len);
	}
	bk_buf_fini(&copy->held);
	return (status);
}

static enum bk_update
correct_summary(void *item, struct bk_ledger_meta *m, enum bk_status *status)
{
	const struct copy *copy = item;

	*status = BK_OK;
	m->length = copy->meta.length;
	if (copy->hides_times)
		bk_ledger_meta_remove_custom(m, BK_OUTLIERS_KEY);
	/* Readers scan a ledger that has no summary. */
	if (copy->hides_times &&
	    (!copy->has_times || bk_ledger_times_set(m, &copy->times) != 0))
		bk_ledger_meta_remove_custom(m, BK_TIMES_KEY);
	return (BK_UPDATE_WRITE);
}

/* Close the ledger. Its length must include the lost entries, because the
 * position of a shipper follows from it. */
static enum bk_status
close_ledger(void *item)
{
	struct copy *copy = item;
	struct bk_ledger_meta m = {0};
	enum bk_status status = bk_writer_finish(copy->writer);
	int32_t version = -1;

	if (status == BK_OK &&
	    (copy->hides_times ||
		bk_writer_length(copy->writer) != copy->meta.length))
		status = bk_ledger_update(copy->store->c->tree,
		    bk_writer_ledger(copy->writer), correct_summary, copy, &m,
		    &version);
	bk_ledger_meta_fini(&m);
	return (status);
}

/* The functions below move the ledgers through the queues. */

static enum bk_status
await_closing(struct store *st)
{
	struct copy *copy = bk_ahead_first(&st->closing);
	enum bk_status status = bk_ahead_take(&st->closing);

	st->unclosed -= copy->bytes;
	copy_free(copy);
	return (status);
}

/* The ids in a log must ascend. They do unless the creation of an earlier ledger
 * had to be repeated. */
static enum bk_status
ensure_higher_id(struct store *st, struct copy *copy)
{
	const struct staging *staging = st->staging;
	int64_t id = bk_writer_ledger(copy->writer);
	enum bk_status status;

	if (staging->n == 0 || id > staging->ledgers[staging->n - 1])
		return (BK_OK);
	bk_writer_free(copy->writer);
	copy->writer = NULL;
	copy->failure = BK_OK;
	status = bk_ledger_remove(st->c->tree, id);
	return (status == BK_OK ? create_ledger(copy) : status);
}

/* Give the ledger its held entries and, if it is the newest, those that the input
 * still has for it. */
static enum bk_status
fill_ledger(struct store *st, struct copy *copy)
{
	const struct export_decoder *d = &st->in->d;
	enum bk_status status;

	bk_writer_set_previous_times(copy->writer, &st->previous_times);
	status = add_held(copy);
	while (status == BK_OK && st->creating.count == 0 &&
	    st->in->item == EXPORT_RUN &&
	    (status = add_run(copy, d->first_entry, d->time_ms, d->length,
		 d->payloads, d->npayloads)) == BK_OK)
		(void)input_next(st->in);
	if (status != BK_OK || st->in->code != EX_OK)
		return (status);
	status = fill_gap(copy, copy->meta.last_entry + 1);
	if (copy->hides_times)
		st->previous_times = copy->times;
	else
		(void)bk_writer_times(copy->writer, &st->previous_times);
	bk_ledger_meta_fini(&st->previous);
	xcheck(bk_ledger_meta_copy(&st->previous,
	    bk_writer_meta(copy->writer, NULL)));
	return (status);
}

static enum bk_status
store_oldest(struct store *st)
{
	struct copy *copy = bk_ahead_first(&st->creating);
	enum bk_status status = bk_ahead_take(&st->creating);

	st->held -= bk_buf_len(&copy->held);
	while (status == BK_OK &&
	    (!bk_ahead_has_room(&st->closing) || st->unclosed > QUEUE_BYTES))
		status = await_closing(st);
	if (status == BK_OK && (status = ensure_higher_id(st, copy)) == BK_OK) {
		staging_append(st->staging, bk_writer_ledger(copy->writer));
		status = fill_ledger(st, copy);
	}
	if (status != BK_OK || st->in->code != EX_OK) {
		copy_free(copy);
		return (status);
	}
	st->unclosed += copy->bytes;
	bk_ahead_start(&st->closing, &copy->job, copy);
	return (BK_OK);
}

/* The functions below read the input. */

/* Adapt the custom metadata of an exported ledger to the new log, whose
 * positions start at 0. Return 0 or -1. */
static int
relabel(const struct store *st, struct bk_ledger_meta *m)
{
	const struct staging *staging = st->staging;
	int64_t run = bk_ledger_meta_number(m, BK_RUN_KEY);
	int64_t exported_id = st->in->d.ledger_id;
	size_t start = st->n;

	bk_ledger_meta_remove_custom(m, BK_TIMES_KEY);
	bk_ledger_meta_remove_custom(m, BK_OUTLIERS_KEY);
	bk_ledger_meta_remove_custom(m, BK_EARLIER_KEY);
	bk_ledger_meta_remove_custom(m, BK_CLOSE_KEY);
	bk_ledger_meta_remove_custom(m, BK_CLOSED_AT_KEY);
	bk_ledger_meta_remove_custom(m, BK_CREATED_AT_KEY);
	bk_ledger_meta_remove_custom(m, BK_PREVIOUS_END_KEY);
	bk_ledger_meta_remove_custom(m, BK_RESTORED_KEY);
	while (
	    run >= 0 && start > 0 && st->positions[start - 1] >= (uint64_t)run)
		start--;
	if (run >= 0 &&
	    bk_ledger_meta_set_number(m, BK_RUN_KEY, (int64_t)start) != 0)
		return (-1);
	if (bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL &&
	    bk_ledger_meta_set_number(m, BK_ENCRYPT_LEDGER_KEY,
		bk_encrypted_for(m, exported_id)) != 0)
		return (-1);
	return (bk_ledger_meta_set_number(m, IMPORT_KEY, exported_id) |
	    bk_ledger_meta_set_number(m, BK_COPIED_KEY, 1) |
	    bk_ledger_set_chain_id(m, staging->chain_id) |
	    bk_ledger_meta_set_custom(m, BK_NAME_KEY, staging->name,
		strlen(staging->name)));
}

/* Copy the input's current run to copy->held. Return false if it does not fit. */
static bool
hold_run(struct store *st, struct copy *copy)
{
	const struct export_decoder *d = &st->in->d;
	size_t size = d->npayloads * sizeof(struct held_entry);

	for (size_t i = 0; i < d->npayloads; i++)
		size += d->payloads[i].len;
	if (bk_buf_len(&copy->held) + size > HELD_MAX ||
	    bk_buf_reserve(&copy->held, size) == NULL)
		return (false);
	for (size_t i = 0; i < d->npayloads; i++) {
		struct held_entry e = {d->first_entry + (int64_t)i, d->time_ms,
		    i == 0 ? d->length : -1, d->payloads[i].len};

		(void)bk_buf_put(&copy->held, &e, sizeof(e));
		(void)bk_buf_put(&copy->held, d->payloads[i].data, e.len);
	}
	st->held += size;
	return (true);
}

/* Read the next item. While the input is idle, store the ledgers that are
 * complete. */
static enum bk_status
read_item(struct store *st)
{
	enum bk_status status;

	while (st->creating.count > 1) {
		if (input_try_next(st->in) != EXPORT_MORE)
			return (BK_OK);
		if ((status = store_oldest(st)) != BK_OK)
			return (status);
	}
	(void)input_next(st->in);
	return (BK_OK);
}

/* Begin to create the input's current ledger, and buffer its first entries. */
static enum bk_status
read_ledger(struct store *st)
{
	const struct bk_ledger_meta *m = &st->in->d.meta;
	struct copy *copy = xcalloc(1, sizeof(*copy));
	enum bk_status status;

	copy->store = st;
	copy->hides_times = bk_ledger_is_lagged(m) &&
	    bk_ledger_meta_custom(m, BK_ENCRYPT_MARK) != NULL;
	copy->has_times = bk_ledger_times_get(m, &copy->times);
	/* The export may lack earlier ledgers. */
	copy->times.ascending = copy->times.ascending > 0;
	xcheck(bk_ledger_meta_copy(&copy->meta, m));
	if (st->staging->n > 0)
		xcheck(bk_ledger_meta_copy(&copy->previous, &st->previous));
	if (relabel(st, &copy->meta) != 0) {
		status = errno == E2BIG ? BK_ETOOBIG : BK_ENOMEM;
		copy_free(copy);
		return (status);
	}
	XARRAY_GROW(st->positions, st->n);
	st->positions[st->n++] = st->in->d.position;
	bk_ahead_start(&st->creating, &copy->job, copy);
	while ((status = read_item(st)) == BK_OK &&
	    st->in->item == EXPORT_RUN && hold_run(st, copy))
		continue;
	return (status);
}

enum bk_status
store_ledgers(struct bk_client *c, struct input *in,
    const struct bk_chain *settings, struct staging *staging)
{
	struct store st = {.c = c,
	    .in = in,
	    .settings = settings,
	    .staging = staging};
	enum bk_status status = BK_OK;
	struct copy *copy;

	bk_ahead_init(&st.creating, c->env, BK_AHEAD_WIDTH, create_ledger);
	bk_ahead_init(&st.closing, c->env, BK_AHEAD_WIDTH, close_ledger);
	bk_ahead_widen(&st.closing);
	(void)input_next(in);
	while (status == BK_OK && in->code == EX_OK &&
	    (in->item == EXPORT_LEDGER || st.creating.count > 0)) {
		bool reads_on = in->item == EXPORT_LEDGER &&
		    bk_ahead_has_room(&st.creating) && st.held <= QUEUE_BYTES;

		status = reads_on ? read_ledger(&st) : store_oldest(&st);
	}
	while (status == BK_OK && in->code == EX_OK && st.closing.count > 0)
		status = await_closing(&st);
	while ((copy = bk_ahead_drop(&st.creating)) != NULL ||
	    (copy = bk_ahead_drop(&st.closing)) != NULL)
		copy_free(copy);
	bk_ledger_meta_fini(&st.previous);
	free(st.positions);
	return (status);
}
