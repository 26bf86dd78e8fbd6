/* json_oracle.h - compares the JSON scanner with jansson. */
#ifndef JSON_ORACLE_H
#define JSON_ORACLE_H

#include "format/json_scan.h"

#include <jansson.h>
#include <stdlib.h>

#define ORACLE_FLAGS \
	(JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_DECODE_INT_AS_REAL)

/* Return the value that the scanner finds in a text, or NULL if the text is malformed. */
static inline json_t *
oracle_build(struct bk_bytes text)
{
	struct bk_json_scan s = bk_json_scan(text);
	struct bk_json_member m;
	uint8_t *space = malloc(text.len + 1);
	json_t *all = s.closer == '}' ? json_object() : json_array();

	while (bk_json_next(&s, &m)) {
		uint8_t type = *m.value.data;
		json_t *value = type == '{' || type == '[' ?
		    oracle_build(m.value) :
		    type == '"' ?
		    json_stringn_nocheck((char *)space,
			bk_json_unescape(bk_json_unquote(m.value), space)) :
		    json_loadb((const char *)m.value.data, m.value.len,
			ORACLE_FLAGS, NULL);

		if (value == NULL)
			value = json_string("a value that jansson refuses");
		if (s.closer == ']')
			json_array_append_new(all, value);
		else if (m.key_has_escapes)
			json_object_setn_new_nocheck(all, (char *)space,
			    bk_json_unescape(m.key, space), value);
		else
			json_object_setn_new_nocheck(all,
			    (const char *)m.key.data, m.key.len, value);
	}
	free(space);
	if (s.is_valid)
		return (all);
	json_decref(all);
	return (NULL);
}

/* Return whether jansson accepts a text after the scanner's extensions are removed: each
 * string is emptied, NaN and Infinity become null, and each run of digits is cut to two. */
static inline bool
oracle_has_valid_structure(struct bk_bytes text)
{
	static const char *const words[] = {"NaN", "Infinity", "-Infinity"};
	char *plain = malloc(2 * text.len + 1), *to = plain;
	bool is_quoted = false;
	json_t *value;

	for (size_t i = 0, digits = 0; i < text.len; i++) {
		uint8_t c = text.data[i];
		size_t word = 0;

		for (size_t w = 0; w < 3 && !is_quoted; w++)
			if (text.len - i >= strlen(words[w]) &&
			    memcmp(text.data + i, words[w], strlen(words[w])) ==
				0)
				word = strlen(words[w]);
		digits = c >= '0' && c <= '9' ? digits + 1 : 0;
		is_quoted ^= c == '"';
		if (word > 0)
			to = mempcpy(to, "null", 4);
		else if (c == '"' || (!is_quoted && digits <= 2))
			*to++ = c != '\0' ? (char)c : '?';
		i += word > 0 ? word - 1 : is_quoted && c == '\\';
	}
	value = json_loadb(plain, (size_t)(to - plain), JSON_DECODE_INT_AS_REAL,
	    NULL);
	free(plain);
	json_decref(value);
	return (value != NULL);
}

/* Return NULL if the scanner agrees with jansson, or else how it differs. */
static inline const char *
oracle_compare(struct bk_bytes text, bool *is_valid)
{
	json_t *ours = oracle_build(text);
	/* jansson ignores a NUL byte after a number. */
	json_t *theirs = memchr(text.data, '\0', text.len) != NULL ?
	    NULL :
	    json_loadb((const char *)text.data, text.len,
		ORACLE_FLAGS & ~JSON_DECODE_ANY, NULL);
	const char *problem = NULL;

	*is_valid = theirs != NULL;
	if ((ours != NULL) != oracle_has_valid_structure(text))
		problem = "only one of them accepts the structure";
	else if (theirs != NULL && !json_equal(ours, theirs))
		problem = "the values differ";
	else if (json_is_object(ours) && text.data[0] == '{' &&
	    text.data[text.len - 1] == '}' &&
	    bk_json_object_end(text) != text.data + text.len)
		problem = "the search for the closing brace misses it";
	json_decref(ours);
	json_decref(theirs);
	return (problem);
}

#endif
