/* fields.h - extracts fields from an entry in the JSON format of journalctl. */
#ifndef READ_FIELDS_H
#define READ_FIELDS_H

#include "base/buf.h"

enum field {
	FIELD_REALTIME,
	FIELD_SOURCE_REALTIME,
	FIELD_HOSTNAME,
	FIELD_IDENTIFIER,
	FIELD_COMM,
	FIELD_PID,
	FIELD_SYSLOG_PID,
	FIELD_MESSAGE,
	FIELD_COUNT
};

struct fields {
	/* The last value of each field, or NULL data if it is absent or null. */
	struct bk_bytes values[FIELD_COUNT];
	/* The message is null: without --all, journalctl drops large values. */
	bool message_is_null;
};

/* Decodes the values into `space`, which must be as large as the payload. Returns false
 * unless the payload is an object with only the types of values that journalctl prints. */
bool fields_parse(struct fields *f, struct bk_bytes payload, uint8_t *space);

#endif
