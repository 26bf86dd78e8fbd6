/* sample.h - compares the conditions of --where with a few entries of the period. */
#ifndef READ_SAMPLE_H
#define READ_SAMPLE_H

#include "bk-read/select/selection.h"

struct sample;

/* For `lists_values`, see value_survey_new(). */
struct sample *sample_new(const struct options *o, bool lists_values);
/* Reads some entries of a source, unless they cannot change the warnings. Errors are ignored. */
void sample_add(struct sample *s, const struct selection *source);
/* Warns of conditions that look mistaken, and optionally of missing keys. Frees the sample. */
void sample_finish(struct sample *s, bool warns_of_keys);

#endif
