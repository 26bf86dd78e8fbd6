/* request.h - decodes and handles the requests of the bookie protocol. */
#ifndef BOOKIE_REQUEST_H
#define BOOKIE_REQUEST_H

#include "wire/bookie/bookie_msg.h"

#include <stddef.h>
#include <stdint.h>

struct client;
struct store_entry;

enum served {
	SERVED,          /* A response was sent or will be sent. */
	SERVED_DEFERRED, /* The storage is busy; retry the request later. */
	/* Retry the request once ledger_name() has found which named log the
	 * ledger belongs to. */
	SERVED_AWAITING_NAME,
	SERVED_BROKEN, /* Protocol error; close the connection. */
};

/* Handle the request in the payload of one frame. */
enum served request_serve(struct client *c, const uint8_t *payload, size_t len);

/* The handlers of the individual operations. */
enum served add_entry(struct client *c, const struct bk_request *req);
enum served read_entry(struct client *c, const struct bk_request *req);
enum served batch_read(struct client *c, const struct bk_request *req);
enum served write_lac(struct client *c, const struct bk_request *req);
enum served read_lac(struct client *c, const struct bk_request *req);
enum served list_entries(struct client *c, const struct bk_request *req);

/* A read of one entry on behalf of a request. fetch() calls done() immediately
 * or after the disk read, and done() must release the entry. done() is not
 * called if the client disconnects during the read. */
struct fetch {
	struct client *client;
	/* A copy of the request. done() must not use its pointers, because the
	 * receive buffer that they point into may have been reused. */
	struct bk_request req;
	int64_t entry_id; /* The entry to read. */
	/* Journal position that must be durable before the response is sent. */
	uint64_t position;
	int64_t arrival; /* Monotonic arrival time in ns. */
	/* For a long poll, the Unix time in ms at which the LAC advanced;
	 * otherwise 0. */
	int64_t lac_time_ms;
	void (*done)(const struct fetch *f, struct store_entry *entry);
};
void fetch(const struct fetch *f);

/* Fence the ledger if the request has BK_REQ_FENCE set. Return BK_OK or an
 * error status. In both cases, the response must wait until the journal is
 * durable up to *position. */
enum bk_status fence_if_requested(struct client *c,
    const struct bk_request *req, uint64_t *position);
/* Read the requested entry, and send a READ response once the journal is
 * durable up to `position`. */
void read_and_respond(struct client *c, const struct bk_request *req,
    uint64_t position);

#endif
