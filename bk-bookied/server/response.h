/*
 * response.h - sends responses, delaying each one until the journal position on
 * which it depends is durable.
 *
 * A connection's pending responses are sent in the order in which they were
 * created. A response that does not have to wait may overtake them, which the
 * protocol allows; response_position() handles the exception.
 */
#ifndef BOOKIE_RESPONSE_H
#define BOOKIE_RESPONSE_H

#include "bk-bookied/server/latency.h"
#include "bk-bookied/store/store.h"
#include "wire/bookie_msg.h"

#include <stdint.h>

struct client;
struct server;

/* The number of distinct positions tracked per connection. Few are unsynced at
 * a time. Beyond this limit, responses wait for a later position, which is
 * safe. */
#define PENDING_MARKS 8

/* A connection's encoded responses that wait for a journal sync. Once
 * marks[i].position is durable, the bytes up to marks[i].end may be sent.
 * Offsets count all bytes that were ever queued here. */
struct pending_responses {
	struct bk_buf bytes;
	struct {
		uint64_t position;
		uint64_t end;
		struct add_latency adds; /* The adds among those responses. */
	} marks[PENDING_MARKS];
	unsigned first;
	unsigned n;
	uint64_t released; /* Bytes released so far. */
};

void pending_init(struct pending_responses *h);
void pending_fini(struct pending_responses *h);

/* Send a bare status or a complete response once position is durable, or
 * immediately if it is 0. A response that exceeds the frame size becomes
 * BK_EIO. */
void respond_status(struct client *c, const struct bk_request *req,
    enum bk_status status, uint64_t position);
void respond(struct client *c, const struct bk_response *resp,
    uint64_t position);
/* Like respond_status(), but also measure the latency of an add that arrived at
 * the given time. */
void respond_add(struct client *c, const struct bk_request *req,
    enum bk_status status, uint64_t position, int64_t arrival);
/* Send a READ or BATCH_READ response, possibly without copying its body.
 * release(arg) is called when the body is no longer needed. */
void respond_body(struct client *c, const struct bk_response *resp,
    uint64_t position, void (*release)(void *arg), void *arg);
/* Send a READ response with entry as its body, and release the entry. */
void respond_entry(struct client *c, struct bk_response *resp,
    struct store_entry *entry, uint64_t position);

/* Return the position for which the response to a read must wait, or 0. It
 * waits for the ledger's last change if the read fences, or if the connection
 * has pending responses: a read must not reveal a change before that change is
 * acknowledged on the same connection. */
uint64_t response_position(const struct client *c,
    const struct bk_request *req);

#endif
