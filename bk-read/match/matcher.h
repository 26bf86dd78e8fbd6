/* matcher.h - tests payloads against --find, --grep and --omit. */
#ifndef READ_MATCHER_H
#define READ_MATCHER_H

#include "client/ledger/reader/sieve.h"
#include "config/opt/opt.h"

/* Only one thread at a time may use a matcher. */
struct matcher;

/* The operations of a sieve whose state is a matcher. */
extern const struct bk_sieve_ops matcher_ops;

/* Exits with a usage error if an expression is invalid. Returns NULL when out
 * of memory. The strings are not copied, and no text may be empty. With `journal`,
 * a text or expression may match either the payload or its short format, and a journal
 * entry without a message never matches. With `any`, one text of `find` suffices. */
struct matcher *matcher_new(struct bk_opt_list find, struct bk_opt_list grep,
    struct bk_opt_list omit, bool ignore_case, bool journal, bool any);
void matcher_free(struct matcher *m); /* Accepts NULL. */
/* Returns the texts of --find, and their number in *n. */
const struct bk_bytes *matcher_texts(const struct matcher *m, size_t *n);
/* Returns whether those texts are alternatives. */
bool matcher_accepts_any(const struct matcher *m);
/* Returns whether an expression of --omit is known to match. */
bool matcher_omits(struct matcher *m, struct bk_bytes payload);
/* Returns why the test of this payload fails. */
const char *matcher_explain(struct matcher *m, struct bk_bytes payload);
/* Sets marks[i] for each byte i of the payload that is part of a match. */
void matcher_mark(struct matcher *m, struct bk_bytes payload, bool *marks);

#endif
