/* unless.h - leaves out the entries that meet any condition of --unless. */
#ifndef READ_UNLESS_H
#define READ_UNLESS_H

#include "bk-read/fields/where.h"

/* Only one thread at a time may use this state. */
struct unless;

/* The operations of a sieve whose state is a struct unless. It applies --where too. */
extern const struct bk_sieve_ops unless_ops;

/* Exits with a usage error if a condition is invalid. Returns NULL when out of memory. The
 * caller keeps the arguments, of which `where` may be NULL. */
struct unless *unless_new(struct bk_opt_list conditions,
    const struct field_options *o, struct where *where);
const char *unless_key(const struct unless *u, size_t condition);
/* Returns the parser that reads each payload first. */
struct fields *unless_fields(const struct unless *u);
/* Returns whether the payload is known to meet a condition. */
bool unless_excludes(struct unless *u, struct bk_bytes payload);
/* Returns the reason if a condition cannot test this payload, or else NULL. */
const char *unless_explain(struct unless *u, struct bk_bytes payload);

/* Returns whether a condition could not judge the payload that was tested last. */
bool unless_was_unjudged(const struct unless *u);
/* Counts a selected entry if a condition cannot judge it. With `warns`, reports the first
 * such entry at once. */
void unless_count(struct unless *u, struct bk_bytes payload, bool warns);
/* Warns how many entries were counted. */
void unless_report(const struct unless *u);

#endif
