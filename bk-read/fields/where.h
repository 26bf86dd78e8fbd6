/* where.h - tests entries against all conditions of --where. */
#ifndef READ_WHERE_H
#define READ_WHERE_H

#include "bk-read/fields/condition.h"
#include "bk-read/fields/fields.h"
#include "bk-read/index/index_search.h"
#include "client/ledger/reader/sieve.h"

/* Only one thread at a time may use this state. */
struct where;

/* The operations of a sieve whose state is a struct where. Its test returns BK_MATCH_NOTED
 * if only values that are not numbers, or keys beyond a flaw in JSON, keep an entry from matching. */
extern const struct bk_sieve_ops where_ops;

/* Exits with a usage error that names `option` if a condition is invalid. Returns NULL when
 * out of memory. The arguments are not copied. */
struct where *where_new(const char *option, struct bk_opt_list conditions,
    const struct field_options *o);
/* Returns the key of each condition, and their number in *n. */
const char *const *where_keys(const struct where *w, size_t *n);
struct fields *where_fields(const struct where *w);
struct condition *where_condition(const struct where *w, size_t i);
/* Returns the reason if the test of this payload gives BK_MATCH_FAILED, or else NULL. */
const char *where_explain(struct where *w, struct bk_bytes payload);
/* Returns whether an index can rule out entries for these conditions. */
bool where_uses_index(const struct where *w);
/* Adds to an index query what every match contains. */
void where_narrow(const struct where *w, struct index_query *query);

/* For an entry whose result is BK_MATCH_NOTED, counts what could not be judged. With `warns`,
 * reports the first case of each kind at once. */
void where_count(struct where *w, struct bk_bytes payload, bool warns);
/* Warns of those counts. Returns whether some entries had a key beyond a flaw. */
bool where_report(const struct where *w);

#endif
