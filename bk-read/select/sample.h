/* sample.h - looks for the keys of --where in a few entries of the period. */
#ifndef READ_SAMPLE_H
#define READ_SAMPLE_H

#include "bk-read/select/selection.h"

struct sample;

/* Returns NULL when out of memory. */
struct sample *sample_new(const struct options *o);
/* Reads some entries of a source, unless all keys have been seen. Errors are ignored. */
void sample_add(struct sample *s, const struct selection *source);
/* Warns about each key that no entry had, and frees the sample. */
void sample_finish(struct sample *s);

#endif
