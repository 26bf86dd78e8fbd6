/* key_survey.h - finds the keys that none of some entries has, and the keys that they have. */
#ifndef READ_KEY_SURVEY_H
#define READ_KEY_SURVEY_H

#include "bk-read/fields/fields.h"

struct key_survey;

/* What some entries could tell a survey that has not examined them. Zero it at first. */
struct key_sighting {
	uint64_t keys; /* Bit i % 64 is set if an entry has the key i. */
	bool may_have_names;
};

/* The arguments are not copied. */
struct key_survey *key_survey_new(const struct field_options *o,
    const char *const *keys, size_t n);
void key_survey_free(struct key_survey *s); /* Accepts NULL. */
/* Examines an entry. Returns the result of fields_read(). */
const struct bk_bytes *key_survey_add(struct key_survey *s,
    struct bk_bytes payload);
/* Returns whether every key has been seen. */
bool key_survey_is_complete(const struct key_survey *s);
/* Notes an entry in a sighting, given its values for the survey's keys. Returns false if the
 * entry is so early that the main survey probably needs to examine it. */
bool key_survey_sight(struct key_survey *s, struct bk_bytes payload,
    const struct bk_bytes *values, struct key_sighting *sighting);
/* Returns whether the sighted entries could change the warnings. The survey, which may be
 * NULL, has the sighted keys from the index `first` on. */
bool key_survey_may_learn(const struct key_survey *s,
    const struct key_sighting *sighting, size_t first);
/* Warns of each key that was not seen. `entries` is the subject of "lacks the key". */
void key_survey_warn(const struct key_survey *s, const char *entries);

#endif
