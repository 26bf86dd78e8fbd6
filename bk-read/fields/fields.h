/* fields.h - finds the values of some keys in an entry; bk-query(7) has the rules. */
#ifndef READ_FIELDS_H
#define READ_FIELDS_H

#include "config/opt/opt.h"
#include "format/format.h"

/* The options on which the fields of an entry depend. */
struct field_options {
	struct bk_opt_list grep;
	bool ignore_case, journal;
};

/* Only one thread at a time may use this state. */
struct fields;

/* The options and the keys' texts are not copied. */
struct fields *fields_new(const struct field_options *o,
    const char *const *keys, size_t n);
void fields_free(struct fields *f); /* Accepts NULL. */

/* Returns the value of each key, with NULL data if it is absent. The values are valid until
 * the next call. After a failure, returns NULL with the reason in *failure. If `failure` is
 * NULL, an expression that cannot search the entry just sets no key. */
const struct bk_bytes *fields_read(struct fields *f, struct bk_bytes payload,
    const char **failure);
/* Returns whether the key with this index is also the name of a group of --grep. */
bool fields_is_group(const struct fields *f, size_t key);

/* Makes `leader` note the members of JSON that `f` needs too. */
void fields_follow(struct fields *f, struct fields *leader);
/* Promises that the next fields_read() gets the payload that the leader has just read, so that
 * its JSON need not be scanned again. */
void fields_expect_same_entry(struct fields *f);

/* The next three functions tell more about the entry that was read last. */

/* If the key's value is an array, returns each of its members once, and then NULL data. */
struct bk_bytes fields_next_member(struct fields *f, size_t key);
/* If a line has the key beyond a flaw in its JSON, returns that line, and else NULL data. */
struct bk_bytes fields_unread_line(const struct fields *f, size_t key);
/* Returns whether colour codes were removed from the entry. */
bool fields_had_colours(const struct fields *f);

typedef void fields_key_fn(void *arg, struct bk_bytes key);
/* Makes fields_read() call `fn` for each key that it scans. If an entry lacks a wanted key,
 * these are all its top-level keys. */
void fields_watch(struct fields *f, fields_key_fn *fn, void *arg);

#endif
