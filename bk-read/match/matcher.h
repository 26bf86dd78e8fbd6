/* matcher.h - tests payloads against --find, --grep and --omit. */
#ifndef READ_MATCHER_H
#define READ_MATCHER_H

#include "client/ledger/reader/sieve.h"
#include "config/opt/opt.h"

/* Only one thread at a time may use a matcher. */
struct matcher;

/* The operations of a sieve whose state is a matcher. */
extern const struct bk_sieve_ops matcher_ops;

/* The strings are not copied, and no text may be empty. */
struct matcher_spec {
	struct bk_opt_list find, grep, omit;
	/* With `has_list`, an entry must contain one of the texts in `list`. */
	struct bk_opt_list list;
	bool has_list;
	bool any; /* One text of `find` or `list` suffices. */
	bool ignore_case;
	/* A text or expression may match either the payload or its short format, and a
	 * journal entry without a message never matches. */
	bool journal;
	/* The keys of fields that are in use. An expression of `grep` that has one of them as a
	 * group may also match the text inside a container's envelope, without CRs. */
	struct bk_opt_list keys;
	/* A further test, or NULL, and its state, which the caller keeps. */
	const struct bk_sieve_ops *further;
	void *further_state;
};

/* Exits with a usage error if an expression is invalid. Returns NULL when out of memory. */
struct matcher *matcher_new(const struct matcher_spec *spec);
void matcher_free(struct matcher *m); /* Accepts NULL. */
/* Returns the state of the further test, of which a copy of the matcher has its own. */
void *matcher_further_state(const struct matcher *m);
/* Returns the texts that an index can look up, and their number in *n. */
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
