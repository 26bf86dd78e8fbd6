/*
 * reply_fields.h - parses a bookie's reply to an admin command.
 *
 * A reply is a list of "key=value" fields separated by spaces.
 */
#ifndef LEDGER_WORDS_H
#define LEDGER_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#define WORDS_VALUE 32

/*
 * Copy the value of a field. Return false if it is missing, empty or too long.
 */
bool words_find(const char *text, const char *key, char value[WORDS_VALUE]);
/* Return the value of a field as a number, or 0 if it is missing or invalid. */
int64_t words_number(const char *text, const char *key);

#endif
