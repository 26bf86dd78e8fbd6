/*
 * journal_json.h - reads the entries that journalctl prints as JSON.
 *
 * A value is a string, an array of bytes, or null. A repeated field is an array of such
 * values. The client library, which lies below this layer, finds the cursor of an entry by
 * itself; see bk_journal_cursor().
 */
#ifndef BK_JOURNAL_JSON_H
#define BK_JOURNAL_JSON_H

#include "base/buf.h"

/* journalctl prints at most this many characters for each byte of a value, as in "255,". */
#define BK_JOURNAL_EXPANSION 4

enum bk_journal_field {
	BK_JOURNAL_REALTIME,
	BK_JOURNAL_SOURCE_REALTIME,
	BK_JOURNAL_HOSTNAME,
	BK_JOURNAL_IDENTIFIER,
	BK_JOURNAL_COMM,
	BK_JOURNAL_PID,
	BK_JOURNAL_SYSLOG_PID,
	BK_JOURNAL_MESSAGE,
	BK_JOURNAL_FIELDS
};

struct bk_journal_fields {
	/* The last value of each field, or NULL data if it is absent or null. */
	struct bk_bytes values[BK_JOURNAL_FIELDS];
	/* The message is null: without --all, journalctl drops large values. */
	bool message_is_null;
};

/* Decodes the values into `space`, which must be as large as the payload. Returns false
 * unless the payload is an object with only the types of values that journalctl prints. */
bool bk_journal_parse(struct bk_journal_fields *f, struct bk_bytes payload,
    uint8_t *space);
/* Decodes the last value of a field, which must be valid JSON, into `out`, which must be as
 * large. Null has NULL data. Returns false if journalctl prints no such value. */
bool bk_journal_last_value(struct bk_bytes json, uint8_t *out,
    struct bk_bytes *value);
/* Decodes one string or array of bytes into a C string. Returns false if the value is
 * neither or contains a NUL, or unless `size` exceeds its encoded length. */
bool bk_journal_decode(struct bk_bytes value, char *text, size_t size);

/* The functions below work in place on journalctl's own output, which has no spaces. They
 * only find the limits of members, and neither decode nor validate them. */

/* Remove the first member or element from the object or array *rest. Return false if
 * there is none. */
bool bk_journal_next(struct bk_bytes *rest, struct bk_bytes *member);
/* Return the value of a member, or no bytes if the object lacks it. */
struct bk_bytes bk_journal_get(struct bk_bytes object, const char *name);
/* Return whether a value is a list, because its field occurs several times. */
bool bk_journal_is_list(struct bk_bytes value);

/* Sort the members, because journalctl prints them in another order each time. Return
 * false if out of memory. */
bool bk_journal_sort(uint8_t *object, size_t len);
/* Keep the members that journalctl prints with these values of --output-fields. The
 * object keeps its end; return the number of bytes by which its start has moved. */
size_t bk_journal_select(uint8_t *object, size_t len, char *const *fields,
    size_t nfields);

#endif
