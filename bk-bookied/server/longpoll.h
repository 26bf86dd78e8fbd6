/*
 * longpoll.h - long polls: reads that wait for a ledger's LAC to advance.
 *
 * A poll waits until the LAC exceeds the request's previous_lac, the ledger is
 * fenced or deleted, or the timeout expires. Woken polls get their responses at
 * the end of the loop iteration.
 */
#ifndef BOOKIE_LONGPOLL_H
#define BOOKIE_LONGPOLL_H

#include "loop/core/loop.h"
#include "wire/bookie/bookie_msg.h"

#include <bsd/sys/queue.h>
#include <stddef.h>
#include <stdint.h>

/* The limit on waiting long polls in the whole bookie. Further polls fail with
 * BK_ETOOMANY. */
#define LONGPOLL_MAX 100000

struct client;
struct longpoll;
struct longpolls;
TAILQ_HEAD(poll_list, longpoll);

/* Handle a long poll: a non-fencing READ that may wait until the ledger's LAC
 * exceeds the request's previous_lac. */
void longpoll_read(struct client *c, const struct bk_request *req);

/* Create an empty set of waiting long polls. */
struct longpolls *longpolls_new(struct bk_loop *loop);
/* Free the set of long polls. Call longpolls_drop() for every client first. */
void longpolls_free(struct longpolls *l);
/* Record that a ledger's LAC advanced, or that the ledger was fenced or
 * deleted. Its polls are checked at the end of the loop iteration, so this
 * function neither sends a response nor calls the ledger storage. */
void longpolls_ledger_changed(struct longpolls *l, int64_t ledger_id,
    bool fenced, bool deleted);
/* Return whether a long poll waits on this ledger. */
bool longpolls_wait_on(struct longpolls *l, int64_t ledger_id);
/* Drop the polls of a closing client without responding. */
void longpolls_drop(struct client *c);
size_t longpolls_count(const struct longpolls *l);

#endif
