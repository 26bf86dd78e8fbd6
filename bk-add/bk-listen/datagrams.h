/* datagrams.h - the datagrams that have arrived and wait for the writer. */
#ifndef ADD_DATAGRAMS_H
#define ADD_DATAGRAMS_H

#include "bk-add/bk-listen/endpoints.h"
#include "bk-add/bk-listen/listen_options.h"

struct datagrams;

/* Start reading the datagram sockets of `e`. `wake` is triggered when there is input.
 * Return NULL if out of memory. */
struct datagrams *datagrams_new(struct bk_loop *loop, const struct options *o,
    const struct endpoints *e, struct bk_wake *wake);
void datagrams_free(struct datagrams *d);
/* Get the oldest datagram that is not omitted, after message_prepare(). It is valid until
 * the next call. Return false if none arrived by the monotonic time `until`. */
bool datagrams_next(struct datagrams *d, int64_t until,
    struct bk_input_item *item);
/* Return the prefix of --with-sender for that datagram, and its arrival time. */
struct bk_bytes datagrams_prefix(const struct datagrams *d);
int64_t datagrams_arrival(const struct datagrams *d);
bool datagrams_are_waiting(const struct datagrams *d);
/* Read what the sockets hold, and stop using them. */
void datagrams_stop(struct datagrams *d);
/* Return the number of datagrams that this process or the kernel has dropped. */
uint64_t datagrams_dropped(struct datagrams *d);

#endif
