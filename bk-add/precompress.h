/*
 * precompress.h - compresses regular input files on a thread while the log is being opened.
 *
 * The thread only fills a cache (wire/bookie/batch_cache.h), and moves no file offset. The
 * input is then read as usual, so errors and files that change need no handling here.
 */
#ifndef ADD_PRECOMPRESS_H
#define ADD_PRECOMPRESS_H

#include "bk-add/writer/conf/options.h"

struct precompress;

/* Return NULL if the input is unsuitable or resources are lacking. */
struct precompress *precompress_start(const struct options *o);
/* Stop the thread, and pass its results to the open writer of `c`. Only the first call
 * has an effect. */
void precompress_finish(struct precompress *p, struct bk_client *c);
/* Call this after freeing the writers, and before freeing their client. Accepts NULL. */
void precompress_free(struct precompress *p);

#endif
