/* words.h - "key=value" words, as bookies answer orders with. */
#ifndef LEDGER_WORDS_H
#define LEDGER_WORDS_H

#include <stdbool.h>
#include <stdint.h>

#define WORDS_VALUE 32

/* The value of a word; false if there is none of that key. */
bool words_find(const char *text, const char *key, char value[WORDS_VALUE]);
/* The same as a number; 0 if it is none. */
int64_t words_number(const char *text, const char *key);

#endif
