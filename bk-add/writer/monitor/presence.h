/*
 * presence.h - keeps the record of a shipper (shipper_record.h) during a run with -F or of
 * bk-listen, and removes it after a requested stop or a complete run without -F.
 *
 * No failure here affects the shipping. All functions accept a NULL struct presence.
 */
#ifndef ADD_PRESENCE_H
#define ADD_PRESENCE_H

#include "bk-add/writer/conf/options.h"
#include "connect/runtime.h"

struct presence;

#define INPUT_ERROR_SIZE 1024
/* Return whether some input cannot be read at present, and if so, describe the error. */
typedef bool input_error_fn(void *arg, char text[INPUT_ERROR_SIZE]);

/* has_logs(arg) returns whether one of the run's logs is known to exist. Return NULL
 * if this kind of run has no record, or if out of memory. */
struct presence *presence_new(struct bk_runtime *s, const struct options *o,
    const struct bk_ingest *feed, bool (*has_logs)(void *arg), void *arg);
/* Call find_error() periodically, and record an error that lasts a minute. */
void presence_watch_input(struct presence *p, input_error_fn *find_error);
/* Report that has_logs() may have become true. */
void presence_update(struct presence *p);
/* Report that `feed` has received a signal. */
void presence_signal(struct presence *p);
/* Report the exit status of the run. `feed` and the callbacks are not used after this. */
void presence_end(struct presence *p, int exit_status);
/* Wait a limited time for the removal of the record, if that is due, and free `p`. This runs
 * the event loop, so the run's other objects should be freed first. */
void presence_close(struct presence *p);

#endif
