/*
 * delays.h - tracks which bookies delay the repairs of this process.
 *
 * All repairs of a command or service share this record, so that they wait for a
 * faulty bookie once, and not again for each ledger.
 *
 * A bookie is slow for a minute after it has kept repairs waiting for a second or two,
 * during which another bookie was much faster, as a test confirms (client/core/speed_test.h).
 * If all links are slow, no bookie is.
 *
 * A bookie is silent if it is registered, but has responded neither to a repair nor to the
 * probes that follow. A fiber repeats the probe until the bookie responds.
 *
 * If `d` is NULL, the functions record nothing, and no bookie is slow or silent.
 */
#ifndef LEDGER_DELAYS_H
#define LEDGER_DELAYS_H

#include "client/core/client.h"

/* A shorter wait for a response is normal, and is not worth reporting. */
#define DELAYS_WAIT_MIN (100 * BK_MS)

struct delays;
/* Return an empty record. If `on_slow` is not NULL, it is called when a bookie becomes
 * slow. */
struct delays *delays_new(struct bk_client *c, void (*on_slow)(const char *id));
void delays_free(struct delays *d);

/* Return the peer that serves reads faster. `a` may be NULL. */
struct bk_peer *delays_faster(struct bk_env *env, struct bk_peer *a,
    struct bk_peer *b);
/* Record that a repair has waited for the bookie from `since` until now, and return whether
 * the wait counts against it. It does if the bookie has stalled, or is much slower than the
 * reads from `rival`. A NULL `rival` stands for a bookie that has not been tried. */
bool delays_note_wait(struct delays *d, const char *id,
    enum bk_direction direction, int64_t since, struct bk_peer *rival);
/* Return whether the bookie is slow in this direction. One that is slow to send is also
 * assumed to be slow to receive. */
bool delays_is_slow(const struct delays *d, const char *id,
    enum bk_direction direction);

/* Return whether the bookie is slow in this direction, or has yet to respond to a probe. */
bool delays_lags(const struct delays *d, const char *id,
    enum bk_direction direction);

/* Record that a request to the bookie has gone unanswered, and begin to probe it. */
void delays_note_silence(struct delays *d, const char *id);
/* Return for how long the bookie has been silent, or -1 if it is not. */
int64_t delays_silent_for(const struct delays *d, const char *id);

/* Return whether a bookie responds within a second, blocking. If not, probe it. */
bool delays_responds(struct delays *d, const char *id);
/* Make bk_placement_choose() choose the lagging bookies last. */
void delays_avoid_lagging(const struct delays *d);

#endif
