/*
 * order.h - orders to a bookie on another machine, as nodes under our own root
 * (design/bookie.md 5). Who may give them is the store's access control.
 *
 *   ROOT-bk/orders/BOOKIE             made by the bookie: it takes orders
 *   ROOT-bk/orders/BOOKIE/o-SEQUENCE  ephemeral, of the one who gives it: an
 *                                     order to be done once (below)
 *   ROOT-bk/orders/BOOKIE/read-only   a standing order: take no new entries
 *   ROOT-bk/orders/BOOKIE/retire      a standing order: the same, for good
 *
 * A single order is text, one "key value" line each, first line "bkorder 1",
 * then verb, arg, state (given, taken, done), status and text. The bookie sets
 * taken when it begins, and may say how far it is; then done with its answer,
 * and the giver removes the node. An order whose giver has died is gone with
 * its session. A bookie that is restarted begins anew what is not done, and a
 * lost answer of the store may give an order twice: orders must be such that
 * twice is as good as once.
 *
 * Standing orders need no answer: the bookie's registration shows the effect.
 * They hold until they are taken back, also over restarts.
 */
#ifndef BK_ORDER_H
#define BK_ORDER_H

#include "meta/ledger/ledger_tree.h"

#define BK_ORDER_VERB_MAX 31
#define BK_ORDER_ARG_MAX 500
#define BK_ORDER_TEXT_MAX 2000

enum {
	BK_STANDING_READ_ONLY = 1 << 0,
	BK_STANDING_RETIRE = 1 << 1,
};

enum bk_order_state { BK_ORDER_GIVEN = 1, BK_ORDER_TAKEN, BK_ORDER_DONE };

struct bk_order {
	char verb[BK_ORDER_VERB_MAX + 1];
	char arg[BK_ORDER_ARG_MAX + 1];
	enum bk_order_state state;
	enum bk_status status;            /* when DONE */
	char text[BK_ORDER_TEXT_MAX + 1]; /* of the bookie; one line */
};

/* Appended; 0, or -1 with errno ENOMEM. Control characters become blanks. */
int bk_order_encode(const struct bk_order *o, struct bk_buf *out);
/* BK_OK, or EBADMETA. */
enum bk_status bk_order_decode(struct bk_bytes data, struct bk_order *o);

/* Giving. */

/* The bookie's word: its status, and a text that dies with the call. */
typedef void bk_order_cb(void *arg, enum bk_status status, const char *text);

/*
 * Give an order. progress (may be NULL) is told BK_OK with each new text while
 * it is being done. cb is called once: with the bookie's answer; or ENONODE,
 * the bookie takes no orders (a Java one); ETIMEOUT, not taken within
 * take_limit ns; EUNREACHABLE, it is no longer registered; or why the store
 * failed. Everything is copied.
 */
void bk_order_give(const struct bk_tree *tree, const char *bookie_id,
    const char *verb, const char *order_arg, int64_t take_limit,
    bk_order_cb *progress, bk_order_cb *cb, void *arg);

/* Make or take back a standing order; also for a bookie that is not there, and
 * twice is fine. */
void bk_standing_set(const struct bk_tree *tree, const char *bookie_id,
    unsigned which, bool on, bk_done_cb *cb, void *arg);
/* The standing orders of a bookie; none is 0. */
typedef void bk_standing_cb(void *arg, enum bk_status status, unsigned which);
void bk_standing_read(const struct bk_tree *tree, const char *bookie_id,
    bk_standing_cb *cb, void *arg);
/* The bookies that are to be retired; their ids are valid during the call. */
typedef void bk_ids_cb(void *arg, enum bk_status status, const char *const *ids,
    size_t n);
void bk_retiring_list(const struct bk_tree *tree, bk_ids_cb *cb, void *arg);
/* Forget a bookie that is gone for good, with all orders to it. */
void bk_orders_forget(const struct bk_tree *tree, const char *bookie_id,
    bk_done_cb *cb, void *arg);

/* Taking. */

struct bk_orders;

struct bk_orders_events {
	/* Something to do, once: to be answered with bk_order_answer(), from
	 * here or later. */
	void (*order)(void *arg, uint64_t id, const char *verb,
	    const char *order_arg);
	/* The standing orders, where they differ from before (0 at first). */
	void (*standing)(void *arg, unsigned which);
};

/* Take the orders of a bookie. ready is called once, when what stood at the
 * start has been told, or with why the store failed; it goes on trying in any
 * case. events is kept by reference. NULL when out of memory. */
struct bk_orders *bk_orders_new(const struct bk_tree *tree,
    const char *bookie_id, const struct bk_orders_events *events,
    bk_done_cb *ready, void *arg);
/* How far it is; or the end of it. An order that was withdrawn is passed
 * over. */
void bk_order_progress(struct bk_orders *o, uint64_t id, const char *text);
void bk_order_answer(struct bk_orders *o, uint64_t id, enum bk_status status,
    const char *text);
/* No more events. */
void bk_orders_stop(struct bk_orders *o);
/* Only when the store is closed, so that no answer can come. NULL is fine. */
void bk_orders_free(struct bk_orders *o);

#endif
