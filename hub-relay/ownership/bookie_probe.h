/*
 * bookie_probe.h - tracks whether enough bookies respond to this hub for a write.
 *
 * Time is counted in calls of bookie_probe_tick(), so neither a suspended process
 * nor a change of the clock looks like an outage.
 */
#ifndef HUB_BOOKIE_PROBE_H
#define HUB_BOOKIE_PROBE_H

#include "client/core/client.h"
#include "meta/bookie/registry.h"

struct bookie_probe;

/* bookie_probe_has_quorum() has become true. `outage` is the preceding result of
 * bookie_probe_outage(). */
typedef void bookie_probe_cb(void *arg, unsigned outage);

/* What the hub's own writes have shown since the last tick. */
enum write_activity { WRITES_NONE, WRITES_STORED, WRITES_FAILING };

/* Start probing. */
struct bookie_probe *bookie_probe_new(const struct bk_client *client,
    const struct bk_registry *registry, bookie_probe_cb *reached, void *arg);
/* `p` may be NULL. */
void bookie_probe_free(struct bookie_probe *p);
/* Call this once a second. */
void bookie_probe_tick(struct bookie_probe *p, enum write_activity writes);
/* Call this when the registry has changed. */
void bookie_probe_update(struct bookie_probe *p);

/* Return whether an ack quorum of bookies responds. The result is false at first. */
bool bookie_probe_has_quorum(const struct bookie_probe *p);
/* Return the seconds for which that result has been false. */
unsigned bookie_probe_outage(const struct bookie_probe *p);
/* Return whether any bookie responds, so that reading may be possible. */
bool bookie_probe_has_any(const struct bookie_probe *p);
/* Return whether a bookie has reported that less than a fifth of its space is free. Call
 * this once a second. Bookies are queried only while `is_needed` is true. */
bool bookie_probe_lacks_space(struct bookie_probe *p, bool is_needed);
/* Return the most ticks for which a registered bookie has not responded. */
unsigned bookie_probe_longest_silence(const struct bookie_probe *p);

#endif
