/* rule_text.h - the text that an application wrote, and the places in an entry that encode it. */
#ifndef ADD_RULE_TEXT_H
#define ADD_RULE_TEXT_H

#include "base/buf.h"

enum spelling {
	SPELLING_PLAIN,
	SPELLING_JSON,   /* The text between the quotes of a string. */
	SPELLING_NUMBER, /* One byte in decimal. */
};

struct text_piece {
	struct bk_bytes encoded;
	enum spelling spelling;
};

struct rule_text {
	struct text_piece *pieces;
	size_t n, capacity;
	struct bk_buf decoded;
};

void rule_text_add(struct rule_text *t, struct bk_bytes encoded,
    enum spelling spelling);
/* Return the text of all pieces. It may lie in the entry itself. */
struct bk_bytes rule_text_decode(struct rule_text *t);
/* Overwrite the encoding of each byte i of that text for which marks[i] is true. A JSON string
 * loses whole escapes and characters, so that it stays valid. */
void rule_text_hide(const struct rule_text *t, const bool *marks);

#endif
