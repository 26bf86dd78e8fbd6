/*
 * names.h - judges whether a name may belong to a rotated version of a file.
 *
 * A stamp is a part of a name that changes with each rotation: a counter, or a
 * part of a date or time. The shape of a name is what remains without the values
 * of its stamps. All names are without a directory.
 */
#ifndef ADD_NAMES_H
#define ADD_NAMES_H

#include <stddef.h>
#include <stdint.h>

enum relation {
	RELATION_NONE,
	/* The name has words after that of the file, as in app.log.old. */
	RELATION_REMOTE,
	/* Another program could use the name, as with app-2.log for app.log. */
	RELATION_POSSIBLE,
	/* The name has a date before its extension, as in app-20261225.log, or
	 * is a TAI64N time. */
	RELATION_LIKELY,
	/* The name is the whole name of the file, and a date or a dot and a
	 * counter, as in app.log.1.gz. */
	RELATION_EVIDENT,
};

/* Return how `name` is related to the name `base` of a log file. */
enum relation names_relation(const char *name, const char *base);
/* Return the length of `name` without its last dot and what follows. */
size_t names_stem_length(const char *name);
/* Return a nonzero hash of the extension of the first `len` bytes of `name`, or 0
 * if they have none. A stamp, as in app.1, is not an extension. A related name
 * starts with the whole base name, or has the base's extension or none. */
uint64_t names_extension(const char *name, size_t len);
/* Return whether `c` can follow the base name or its stem in a related name. */
bool names_is_separator(char c);
/* Return whether two names that start with all of `base` differ only in numbers.
 * Their shapes may still differ, as those of app.log-W01 and app.log-W02 do. */
bool names_differ_in_numbers(const char *a, const char *b, const char *base);
/* Return a nonzero hash of the shape of `name`. Numbers that it shares with the
 * start of one of the two `bases` are not stamps, so web1.log.2 and web2.log.2
 * differ in shape. */
uint64_t names_shape(const char *name, const char *const bases[2]);
/* Return whether two names differ only in a counter, apart from compression. */
bool names_are_siblings(const char *a, const char *b);
/* Return whether a shape has a stamp, and so describes a series of names. */
bool names_is_series(uint64_t shape);
/* Return the length of `name` without the suffix of a compression program. */
size_t names_plain_length(const char *name);
/* Return whether `name` has such a suffix. */
bool names_has_compression_suffix(const char *name);
/* Return whether `name` is `plain` with such a suffix. */
bool names_is_compressed(const char *name, const char *plain);
/* Return whether `name` is that of a file which svlogd found after a crash. svlogd may
 * keep such a file while it deletes newer ones. */
bool names_is_crash_remnant(const char *name);
/* Return N if `name` is "BASE.N", compressed or not, and -1 otherwise. */
long names_counter(const char *name, const char *base);

#endif
