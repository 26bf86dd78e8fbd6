/*
 * inbox.h - the queue between the connection's thread and the thread that
 * reads a stream or receives from a subscription.
 *
 * The connection's thread appends to one buffer while the application takes items
 * from the other, so the application rarely needs the lock.
 */
#ifndef BK_API_INBOX_H
#define BK_API_INBOX_H

#include "api/connection/api.h"
#include "api/connection/notifier.h"

/* The details of the messages in one buffer. Consecutive messages may share them. */
struct bk_inbox_details {
	void **blocks;
	size_t count, capacity;
	size_t bytes;
};

struct bk_inbox {
	struct bk_connection *c;
	struct bk_api_settings settings;
	/* The application calls this with the lock when the inbox is empty. If the
	 * cause is known, it writes that to `why`. */
	void (*explain)(void *handle, char *why);
	/* If the connection's thread clears is_current, the application takes no item
	 * until it has made the call revise(), which must use bk_inbox_filter(). */
	_Atomic int is_current;
	bk_api_fn *revise;
	/* This group belongs to the application. */
	struct bk_buf reading, batch_items, batch_data, batch_details;
	struct bk_inbox_details reading_details;
	struct bk_item_run *runs; /* Those of the batch. */
	size_t nruns, run_capacity;
	size_t batch_start, batch_count; /* The batch's place in `reading`. */

	/* This group belongs to the connection's thread. */
	bool is_announcing;
	struct bk_buf
	    last_header; /* The encoded headers of the newest details. */

	/* The connection's lock protects the other members. */
	struct bk_buf filling;
	struct bk_inbox_details filling_details;
	bool has_unread; /* `reading` is not empty. */
	int end;         /* The final result, or BK_OK before the end. */
	char why[BK_API_TEXT];
	struct bk_api_task resume;
	struct bk_notifier notifier;
};

/* The functions below run on application threads. */

/* Allocate `size` zeroed bytes for a handle that begins with an inbox, and call
 * open(), which finds the handle in call->arg. resume() is called with the handle
 * whenever a full inbox has been emptied. Return NULL after a failure. */
void *bk_inbox_open(struct bk_api_call *call, size_t size,
    void (*resume)(void *), bk_api_fn *open, int *result);
/* Call close(), which must call bk_inbox_stop(), and free the handle. */
int bk_inbox_close(struct bk_inbox *in, bk_api_fn *close);
int bk_inbox_take(struct bk_inbox *in, int timeout_ms,
    const struct bk_item **item);
int bk_inbox_take_many(struct bk_inbox *in, int timeout_ms, size_t max,
    struct bk_item_batch *batch);
/* Put back the items of the latest batch, except for the first `count`. Return the last of
 * those, or NULL. */
const struct bk_item *bk_inbox_shorten(struct bk_inbox *in, size_t count);
int bk_inbox_fd(struct bk_inbox *in, int *fd);

/* The functions below run on the connection's thread. */

/* Queue a copy of an item. Return false if the inbox is full or has ended. */
bool bk_inbox_put(struct bk_inbox *in, const struct bk_item *item);
/* Like bk_inbox_put(), and give the item the details of `delivery`. */
bool bk_inbox_put_message(struct bk_inbox *in, const struct bk_item *item,
    const struct bk_hub_response *delivery);
/* Queue a gap, for which the application gets BK_LOST and the text `why`. */
void bk_inbox_put_gap(struct bk_inbox *in, const char *why);
/* During revise(), remove the items for which keeps() returns false. Gaps stay. */
void bk_inbox_filter(struct bk_inbox *in,
    bool (*keeps)(void *handle, const struct bk_item *item));
/* Set the final result, unless the inbox has one. */
void bk_inbox_end(struct bk_inbox *in, int result, const char *why);
/* Describe why an item cannot be read. */
const char *bk_inbox_status_text(const struct bk_inbox *in,
    enum bk_status status);
/* Withdraw the inbox's work from the connection, once nothing fills it. */
void bk_inbox_stop(struct bk_inbox *in);
/* Discard the items and the result of a failed attempt to open the handle. */
void bk_inbox_reset(struct bk_inbox *in);

#endif
