/* members.h - the members of an entry in JSON, which journalctl prints without spaces. */
#ifndef ADD_JOURNAL_MEMBERS_H
#define ADD_JOURNAL_MEMBERS_H

#include "base/buf.h"
#include "bk-add/journal/journal_operands.h"

/* Remove the first member or element from the object or array *rest. Return false if
 * there is none. */
bool members_next(struct bk_bytes *rest, struct bk_bytes *member);
/* Return the value of a member, or no bytes if the object lacks it. */
struct bk_bytes members_get(struct bk_bytes object, const char *name);
/* Return whether a value is a list, because its field occurs several times. */
bool members_is_list(struct bk_bytes value);
/* Decode a string or an array of bytes into a C string. Return false if the value is
 * neither, contains a NUL or does not fit. */
bool members_decode(struct bk_bytes value, char *text, size_t size);

/* Sort the members, because journalctl prints them in another order each time. Return
 * false if out of memory. */
bool members_sort(uint8_t *object, size_t len);
/* Keep the members that journalctl prints with these values of --output-fields. The
 * object keeps its end; return the number of bytes by which its start has moved. */
size_t members_select(uint8_t *object, size_t len, const struct words *fields);

#endif
