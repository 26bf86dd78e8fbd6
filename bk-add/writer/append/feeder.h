/* feeder.h - connects an input reader to the appender that stores its items. */
#ifndef ADD_FEEDER_H
#define ADD_FEEDER_H

#include "bk-add/writer/append/appender.h"

struct feeder {
	const struct options *o;
	struct bk_ingest *feed;
	struct appender *appender; /* NULL if the log is not being opened. */
	struct waiting waiting;
};

/* Return the callbacks that add entries and close the log. Their argument is a
 * struct feeder, or a struct that begins with one. */
struct bk_ingest_ops feeder_ops(void);
/* This is their callback `add`. */
int feeder_add(void *arg, const struct bk_input_item *item, int64_t *ledger_id,
    int64_t *entry_id);

/* Open the runtime for writing to o->target. Errors are logged. The time that
 * this takes counts as part of the wait `w`. */
enum bk_status feeder_connect(const struct options *o, struct waiting *w,
    struct bk_runtime **s);
/* Store the input until it ends. If f->appender is NULL, report errno instead. */
void feeder_run(struct feeder *f, struct bk_runtime *s);

#endif
