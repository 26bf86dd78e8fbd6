/* value_survey.h - compares the conditions of an empty search with the values of a
 * sample. */
#ifndef READ_VALUE_SURVEY_H
#define READ_VALUE_SURVEY_H

#include "bk-read/fields/where.h"

struct value_survey;

/* With `lists_values`, the most frequent values are reported too. */
struct value_survey *value_survey_new(const struct where *w, bool lists_values);
void value_survey_free(struct value_survey *s); /* Accepts NULL. */
/* Returns whether further entries cannot change the report. */
bool value_survey_is_complete(const struct value_survey *s);
/* Examines the values of an entry, one for each condition. */
void value_survey_add(struct value_survey *s, const struct bk_bytes *values);
/* Warns of the conditions that look mistaken, and lists the values. Call it only once. */
void value_survey_report(struct value_survey *s);

#endif
