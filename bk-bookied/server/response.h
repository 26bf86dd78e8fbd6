/*
 * response.h - sends responses, delaying each one until the journal position on
 * which it depends is durable.
 *
 * A connection's delayed responses are sent in the order in which they were
 * created. The protocol allows a response that need not wait to be sent ahead
 * of them. Responses to reads are an exception; see response_position().
 */
#ifndef BOOKIE_RESPONSE_H
#define BOOKIE_RESPONSE_H

#include "bk-bookied/server/latency.h"
#include "bk-bookied/store/store.h"
#include "wire/bookie/bookie_msg.h"

#include <stdint.h>

struct client;
struct server;

/* The most distinct journal positions for which one connection's responses can
 * wait. Normally only a few positions are unsynced at a time. Beyond this
 * limit, some responses wait for a later position than they need, which is safe
 * but delays them. */
#define PENDING_MARKS 8

/* A connection's encoded responses that wait for a journal sync. Once the
 * journal is durable up to marks[i].position, the bytes before offset
 * marks[i].end may be sent. Offsets count every byte ever queued here,
 * including those already sent. */
struct pending_responses {
	struct bk_buf bytes;
	struct {
		uint64_t position;
		uint64_t end;
		/* Arrival times of the adds that wait for this position. */
		struct add_latency adds;
	} marks[PENDING_MARKS];
	unsigned first;
	unsigned n;
	/* Number of bytes that have left this queue so far. It equals the
	 * offset, as counted in `marks`, of the first byte that is still
	 * pending. */
	uint64_t released;
};

void pending_init(struct pending_responses *h);
void pending_fini(struct pending_responses *h);

/* Send a response once the journal is durable up to `position`, or immediately
 * if `position` is 0. respond_status() sends only a status. A response that
 * exceeds the frame size is replaced by BK_EIO. */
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
/* Send the response to READ request `req` with `entry` as its body, and release
 * the entry. */
void respond_entry(struct client *c, const struct bk_request *req,
    struct bk_response *resp, struct store_entry *entry, uint64_t position);

/*
 * Return the journal position that must be durable before the response to a
 * read is sent, or 0 if the response need not wait.
 *
 * A fencing read waits until the ledger's last change is durable. Any other
 * read waits too if the connection has pending responses. Otherwise the client
 * could read a change before it receives the acknowledgement of that change.
 */
uint64_t response_position(const struct client *c,
    const struct bk_request *req);

#endif
