/* fetch.h - reads the contents of several delayed messages from the log at once. */
#ifndef HUB_DELAYS_FETCH_H
#define HUB_DELAYS_FETCH_H

#include "hub-relay/delays/table.h"
#include "hub-relay/persistence/log.h"
#include "wire/hedwig/hedwig.h"

struct fetch;

/* Return a fetch without messages. If messages are added before control returns to the
 * event loop, done() is called once all are read. */
struct fetch *fetch_new(struct log *log, void (*done)(void *arg), void *arg);
/* Cancel the reads, and free `f`, which may be NULL. done() may call this. */
void fetch_free(struct fetch *f);
/* Start reading a stored message. Return false if the fetch has no capacity for it. */
bool fetch_add(struct fetch *f, const struct delayed *d);

/* The messages are numbered from 0, in the order in which they were added. */
size_t fetch_count(const struct fetch *f);
uint64_t fetch_id(const struct fetch *f, size_t i);
/* After done(), get the body, header and time of message `i`, which point into `f`.
 * Return BK_OK, LOG_LOST if the message is lost for good, or the error of the read. */
enum bk_status fetch_message(struct fetch *f, size_t i,
    struct bk_hub_message *m);

#endif
