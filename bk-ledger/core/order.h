/* order.h - orders to a bookie, waited for (meta/order.h). */
#ifndef LEDGER_ORDER_H
#define LEDGER_ORDER_H

#include "bk-ledger/core/call.h"

#include "meta/bookie/order.h"

#include <stddef.h>

/* Give a bookie an order and wait for its answer, whose words go to text (size
 * bytes); with -v its progress is told. The bookie's status; or ENONODE, it
 * takes no orders; ETIMEOUT, it does not look; EUNREACHABLE, it is gone. */
enum bk_status order_give(struct bk_session *s, const char *bookie,
    const char *verb, const char *arg, char *text, size_t size);

/* Report why a bookie did not do it; the exit status. */
int order_fail(const char *bookie, enum bk_status status, const char *text);

/* Make or take back standing orders of a bookie. */
enum bk_status order_stand(struct bk_session *s, const char *bookie,
    unsigned which, bool on);
enum bk_status order_standing(struct bk_session *s, const char *bookie,
    unsigned *which);

/* Whether the bookie is registered, writable or read-only as wanted, within 10 s; or
 * not registered at all, within a minute. */
bool order_await_mode(struct bk_session *s, const char *bookie, bool readonly);
bool order_await_gone(struct bk_session *s, const char *bookie);

#endif
