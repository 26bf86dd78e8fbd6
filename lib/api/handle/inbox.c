/* inbox.c - queues items for the application. */
#include "api/handle/inbox.h"

#include "api/handle/message.h"
#include "base/array.h"
#include "config/keys/keyring_file.h"

#include <stdalign.h>
#include <stdlib.h>
#include <sys/param.h>

#define FULL_BYTES ((size_t)256 * 1024)

/* A queued item is followed by its data, a NUL byte and padding. If its pointer
 * `data` is NULL, it stands for a gap, and its data is the error text. */
static size_t
record_size(const struct bk_item *item)
{
	return (
	    roundup(sizeof(*item) + item->size + 1, alignof(struct bk_item)));
}

/* The caller holds the lock. */
static void
update_descriptor(struct bk_inbox *in)
{
	bk_notifier_set(&in->notifier,
	    in->has_unread || bk_buf_len(&in->filling) > 0 || in->end != BK_OK);
}

static void
announce(void *arg)
{
	struct bk_inbox *in = arg;

	in->is_announcing = false;
	(void)pthread_mutex_lock(&in->c->lock);
	update_descriptor(in);
	bk_condition_wake_and_unlock(&in->notifier.changed, &in->c->lock);
}

/* Wake the application once for all items of this loop iteration. */
static void
announce_later(struct bk_inbox *in)
{
	if (in->is_announcing)
		return;
	in->is_announcing = true;
	if (bk_loop_later(in->c->loop, announce, in) == -1)
		announce(in);
}

static bool
is_full(const struct bk_inbox *in)
{
	return (
	    bk_buf_len(&in->filling) + in->filling_details.bytes >= FULL_BYTES);
}

static void
clear_details(struct bk_inbox_details *d)
{
	while (d->count > 0)
		free(d->blocks[--d->count]);
	d->bytes = 0;
}

/* Return the details for the next item, or NULL if out of memory. The caller holds the
 * lock. */
static const struct bk_details *
details_of(struct bk_inbox *in, const struct bk_hub_response *delivery)
{
	const struct bk_hub_message *m = &delivery->message;
	struct bk_inbox_details *all = &in->filling_details;
	struct bk_details *d =
	    all->count > 0 ? all->blocks[all->count - 1] : NULL;
	uint64_t tries = MAX(delivery->delivery, 1);
	size_t size;

	if (d != NULL && d->tries == tries &&
	    bk_bytes_equal(m->header, bk_buf_content(&in->last_header)) &&
	    bk_bytes_equal(delivery->topic, bk_text_bytes(d->topic)) &&
	    bk_bytes_equal(m->region, bk_text_bytes(d->region)))
		return (d);
	bk_buf_consume(&in->last_header, bk_buf_len(&in->last_header));
	if ((m->header.len > 0 &&
		bk_buf_put(&in->last_header, m->header.data, m->header.len) ==
		    -1) ||
	    BK_ARRAY_RESERVE(all->blocks, all->capacity, all->count + 1) ==
		-1 ||
	    (d = bk_api_details_new(delivery->topic, m,
		 (struct bk_bytes){NULL, 0}, tries, &size)) == NULL)
		return (NULL);
	all->blocks[all->count++] = d;
	all->bytes += size;
	return (d);
}

static bool
put(struct bk_inbox *in, const struct bk_item *item,
    const struct bk_hub_response *delivery, bool is_gap)
{
	const struct bk_details *details = NULL;
	uint8_t *to = NULL;
	bool has_room;

	if (in->end != BK_OK)
		return (false);
	(void)pthread_mutex_lock(&in->c->lock);
	if (delivery == NULL || (details = details_of(in, delivery)) != NULL)
		to = bk_buf_reserve(&in->filling, record_size(item));
	if (to != NULL) {
		struct bk_item *copy = memcpy(to, item, sizeof(*item));

		copy->data = is_gap ? NULL : to;
		copy->details = details;
		if (item->size > 0)
			memcpy(to + sizeof(*item), item->data, item->size);
		to[sizeof(*item) + item->size] = '\0';
		bk_buf_commit(&in->filling, record_size(item));
	} else {
		in->end = bk_api_fail(in->why, BK_SYSTEM, "out of memory");
	}
	has_room = to != NULL && !is_full(in);
	(void)pthread_mutex_unlock(&in->c->lock);
	announce_later(in);
	return (has_room);
}

bool
bk_inbox_put(struct bk_inbox *in, const struct bk_item *item)
{
	return (put(in, item, NULL, false));
}

bool
bk_inbox_put_message(struct bk_inbox *in, const struct bk_item *item,
    const struct bk_hub_response *delivery)
{
	return (put(in, item, delivery, false));
}

void
bk_inbox_put_gap(struct bk_inbox *in, const char *why)
{
	(void)put(in, &(struct bk_item){.data = why, .size = strlen(why)}, NULL,
	    true);
}

static void
filter(struct bk_inbox *in, struct bk_buf *items,
    bool (*keeps)(void *handle, const struct bk_item *item))
{
	size_t end = items->start;

	for (size_t at = items->start, size; at < items->end; at += size) {
		const struct bk_item *item = (void *)(items->data + at);

		size = record_size(item);
		if (item->data != NULL && !keeps(in, item))
			continue;
		memmove(items->data + end, item, size);
		end += size;
	}
	items->end = end;
}

/* The application is waiting for this call, so the buffers need no lock. */
void
bk_inbox_filter(struct bk_inbox *in,
    bool (*keeps)(void *handle, const struct bk_item *item))
{
	bool was_full = is_full(in);

	in->is_current = true;
	filter(in, &in->reading, keeps);
	filter(in, &in->filling, keeps);
	(void)pthread_mutex_lock(&in->c->lock);
	in->has_unread = bk_buf_len(&in->reading) > 0;
	update_descriptor(in);
	if (was_full)
		bk_api_post(in->c, &in->resume);
	(void)pthread_mutex_unlock(&in->c->lock);
}

void
bk_inbox_end(struct bk_inbox *in, int result, const char *why)
{
	(void)pthread_mutex_lock(&in->c->lock);
	if (in->end == BK_OK)
		in->end = bk_api_fail(in->why, result, "%s", why);
	(void)pthread_mutex_unlock(&in->c->lock);
	announce_later(in);
}

const char *
bk_inbox_status_text(const struct bk_inbox *in, enum bk_status status)
{
	if (status == BK_ENOKEY || status == BK_EBADVERSION)
		return (bk_decrypt_status_text(in->settings.keyring, status));
	if (status == BK_ENOENTRY)
		return ("no bookie has this entry, although it was confirmed");
	return (bk_api_status_text(in->c, status));
}

void
bk_inbox_stop(struct bk_inbox *in)
{
	bk_loop_later_cancel(in->c->loop, announce, in);
	(void)pthread_mutex_lock(&in->c->lock);
	bk_api_withdraw(in->c, &in->resume);
	(void)pthread_mutex_unlock(&in->c->lock);
}

void
bk_inbox_reset(struct bk_inbox *in)
{
	bk_buf_fini(&in->filling);
	clear_details(&in->filling_details);
	in->end = BK_OK;
	in->is_announcing = false;
	update_descriptor(in);
}

static void
free_handle(struct bk_inbox *in)
{
	bk_api_settings_fini(&in->settings);
	bk_notifier_fini(&in->notifier);
	bk_buf_fini(&in->reading);
	bk_buf_fini(&in->filling);
	bk_buf_fini(&in->batch_items);
	bk_buf_fini(&in->batch_data);
	bk_buf_fini(&in->batch_details);
	bk_buf_fini(&in->last_header);
	clear_details(&in->reading_details);
	clear_details(&in->filling_details);
	free(in->reading_details.blocks);
	free(in->filling_details.blocks);
	free(in->runs);
	free(in);
}

void *
bk_inbox_open(struct bk_api_call *call, size_t size, void (*resume)(void *),
    bk_api_fn *open, int *result)
{
	struct bk_inbox *in = calloc(1, size);

	if (in == NULL) {
		*result = bk_api_fail(bk_api_why(), BK_SYSTEM, "out of memory");
		return (NULL);
	}
	in->c = call->c;
	in->is_current = true;
	in->resume = (struct bk_api_task){.run = resume, .arg = in};
	bk_notifier_init(&in->notifier);
	call->arg = in;
	if ((*result = bk_api_call(call, open)) != BK_OK) {
		free_handle(in);
		return (NULL);
	}
	bk_api_hold(in->c);
	return (in);
}

int
bk_inbox_close(struct bk_inbox *in, bk_api_fn *close)
{
	struct bk_api_call call = {.c = in->c, .arg = in, .is_closing = true};
	int result = bk_api_call(&call, close);

	if (call.has_run) {
		free_handle(in);
		bk_api_release(call.c);
	}
	return (result);
}

/* Wait for items, and exchange the two buffers. The caller holds the lock. */
static int
refill(struct bk_inbox *in, int64_t deadline)
{
	struct bk_buf empty = {.data = in->reading.data,
	    .cap = in->reading.cap};
	struct bk_inbox_details no_details = in->reading_details;
	char cause[BK_API_TEXT];
	int result;

	while (bk_buf_len(&in->filling) == 0) {
		if (in->end != BK_OK)
			return (
			    bk_api_fail(bk_api_why(), in->end, "%s", in->why));
		*cause = '\0';
		in->explain(in, cause);
		result = bk_condition_wait(&in->notifier.changed, &in->c->lock,
		    deadline);
		if (result != BK_OK)
			return (bk_api_fail_wait(bk_api_why(), result,
			    *cause != '\0' ? cause : "nothing has arrived"));
	}
	if (is_full(in))
		bk_api_post(in->c, &in->resume);
	in->reading_details = in->filling_details;
	in->filling_details = no_details;
	in->reading = in->filling;
	in->filling = empty;
	in->has_unread = true;
	update_descriptor(in);
	return (BK_OK);
}

/* Wait until in->reading has an item or a gap. */
static int
await_item(struct bk_inbox *in, int timeout_ms)
{
	int result = BK_OK;

	if (!bk_api_is_usable(in != NULL ? in->c : NULL))
		return (BK_INVALID);
	in->nruns = in->batch_count = 0;
	while (result == BK_OK) {
		if (bk_buf_len(&in->reading) == 0) {
			clear_details(&in->reading_details);
			(void)pthread_mutex_lock(&in->c->lock);
			result = refill(in, bk_api_deadline(timeout_ms));
			(void)pthread_mutex_unlock(&in->c->lock);
		} else if (!in->is_current) {
			result = bk_api_call(&(struct bk_api_call){.c = in->c,
						 .arg = in,
						 .is_unlimited = true},
			    in->revise);
		} else {
			break;
		}
	}
	return (result);
}

static struct bk_item *
peek(const struct bk_inbox *in)
{
	return ((void *)bk_buf_head(&in->reading));
}

/* Move past the next item, and return BK_OK, or BK_LOST if it is a gap. */
static int
advance(struct bk_inbox *in)
{
	const struct bk_item *next = peek(in);

	in->reading.start += record_size(next);
	if (bk_buf_len(&in->reading) == 0) {
		(void)pthread_mutex_lock(&in->c->lock);
		in->has_unread = false;
		update_descriptor(in);
		(void)pthread_mutex_unlock(&in->c->lock);
	}
	if (next->data == NULL)
		return (bk_api_fail(bk_api_why(), BK_LOST, "%s",
		    (const char *)(next + 1)));
	return (BK_OK);
}

int
bk_inbox_take(struct bk_inbox *in, int timeout_ms, const struct bk_item **item)
{
	int result = await_item(in, timeout_ms);
	struct bk_item *next;

	*item = NULL;
	if (result != BK_OK)
		return (result);
	next = peek(in);
	if ((result = advance(in)) != BK_OK)
		return (result);
	next->data = next + 1;
	*item = next;
	return (BK_OK);
}

/* The space for another run is reserved. */
static void
add_to_runs(struct bk_inbox *in, const struct bk_item *item)
{
	const struct bk_item_run next = {1, item->details,
	    item->receipt - item->id, 0};
	struct bk_item_run *last =
	    in->nruns > 0 ? &in->runs[in->nruns - 1] : NULL;

	if (last != NULL && last->details == next.details &&
	    last->receipt_offset == next.receipt_offset)
		last->count++;
	else
		in->runs[in->nruns++] = next;
}

static bool
add_to_batch(struct bk_inbox *in, const struct bk_item *item)
{
	const struct bk_item_info info = {item->size, item->time_ms,
	    item->position, item->id};

	if (in->nruns == in->run_capacity &&
	    BK_ARRAY_RESERVE(in->runs, in->run_capacity, in->nruns + 1) == -1)
		return (false);
	return (bk_buf_reserve(&in->batch_items, sizeof(info)) != NULL &&
	    bk_buf_put(&in->batch_data, item + 1, item->size) == 0 &&
	    bk_buf_put(&in->batch_items, &info, sizeof(info)) == 0);
}

int
bk_inbox_take_many(struct bk_inbox *in, int timeout_ms, size_t max,
    struct bk_item_batch *batch)
{
	uint64_t receipt = 0;
	size_t n = 0;
	int result;

	*batch = (struct bk_item_batch){.data = ""};
	if (max == 0)
		return (bk_api_fail(bk_api_why(), BK_INVALID,
		    "the batch's maximum size is 0"));
	if ((result = await_item(in, timeout_ms)) != BK_OK)
		return (result);
	if (peek(in)->data == NULL) {
		batch->data = peek(in) + 1;
		batch->size = peek(in)->size;
		return (advance(in));
	}
	bk_buf_consume(&in->batch_items, bk_buf_len(&in->batch_items));
	bk_buf_consume(&in->batch_data, bk_buf_len(&in->batch_data));
	in->batch_start = in->reading.start;
	/* A batch ends at a gap, and where the ids start again after a restore. */
	for (; n < max && bk_buf_len(&in->reading) > 0; n++) {
		const struct bk_item *next = peek(in);

		if (next->data == NULL || next->receipt < receipt ||
		    !add_to_batch(in, next))
			break;
		receipt = next->receipt;
		add_to_runs(in, next);
		(void)advance(in);
	}
	if (n == 0)
		return (bk_api_fail(bk_api_why(), BK_SYSTEM, "out of memory"));
	batch->items = (void *)bk_buf_head(&in->batch_items);
	batch->count = in->batch_count = n;
	if ((batch->size = bk_buf_len(&in->batch_data)) > 0)
		batch->data = bk_buf_head(&in->batch_data);
	return (BK_OK);
}

const struct bk_item *
bk_inbox_shorten(struct bk_inbox *in, size_t count)
{
	const struct bk_item *last = NULL;

	in->reading.start = in->batch_start;
	for (in->batch_count = 0; in->batch_count < count; in->batch_count++) {
		last = peek(in);
		in->reading.start += record_size(last);
	}
	(void)pthread_mutex_lock(&in->c->lock);
	in->has_unread = true;
	update_descriptor(in);
	(void)pthread_mutex_unlock(&in->c->lock);
	return (last);
}

int
bk_inbox_fd(struct bk_inbox *in, int *fd)
{
	int result;

	if (!bk_api_is_usable(in != NULL ? in->c : NULL))
		return (BK_INVALID);
	(void)pthread_mutex_lock(&in->c->lock);
	result = bk_notifier_fd(&in->notifier, fd);
	(void)pthread_mutex_unlock(&in->c->lock);
	return (result);
}
