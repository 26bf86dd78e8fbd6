/* request.h - decodes and handles the requests of the bookie protocol. */
#ifndef BOOKIE_REQUEST_H
#define BOOKIE_REQUEST_H

#include "wire/bookie_msg.h"

#include <stddef.h>
#include <stdint.h>

struct client;
struct store_entry;

enum served {
	SERVED,               /* A response was sent or will be sent. */
	SERVED_DEFERRED,      /* No capacity; retry the request later. */
	SERVED_AWAITING_NAME, /* Retry once the ledger's name is known. */
	SERVED_BROKEN,        /* Protocol error; close the connection. */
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
	struct bk_request req; /* Its byte slices are invalid in done(). */
	int64_t entry_id;      /* The entry to read. */
	uint64_t position;     /* The response waits for this position. */
	int64_t arrival;       /* Monotonic arrival time in ns. */
	int64_t lac_time_ms;   /* For a long poll, when the LAC rose; else 0. */
	void (*done)(const struct fetch *f, struct store_entry *entry);
};
void fetch(const struct fetch *f);

/* Fence the ledger if the request has BK_REQ_FENCE set. Return BK_OK or an
 * error status; either way, the response must wait for *position. */
enum bk_status fence_if_requested(struct client *c,
    const struct bk_request *req, uint64_t *position);
/* Read the requested entry, and send a READ response once position is
 * durable. */
void read_and_respond(struct client *c, const struct bk_request *req,
    uint64_t position);

#endif
