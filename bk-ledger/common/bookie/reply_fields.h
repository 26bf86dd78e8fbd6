/*
 * reply_fields.h - parses a bookie's reply to an admin command.
 *
 * A reply is a list of "key=value" fields separated by spaces.
 */
#ifndef LEDGER_REPLY_FIELDS_H
#define LEDGER_REPLY_FIELDS_H

#include <stdint.h>

#define REPLY_FIELD_SIZE 32

/* Copy the value of a field. Return false if it is missing, empty or too
 * long. */
bool reply_field(const char *text, const char *key,
    char value[REPLY_FIELD_SIZE]);
/* Return the value of a field as a number, or 0 if it is missing or invalid. */
int64_t reply_field_number(const char *text, const char *key);

#endif
