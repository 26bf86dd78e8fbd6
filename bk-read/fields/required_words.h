/* required_words.h - the words that each match of the "=" conditions of --where
 * contains. */
#ifndef READ_REQUIRED_WORDS_H
#define READ_REQUIRED_WORDS_H

#include "bk-read/index/index_search.h"

#define DOTS_MAX 8

/* To initialize the struct, zero it and set `ignore_case`. */
struct required_words {
	bool ignore_case;
	/* The words that every match contains, and the longest of them. */
	struct bk_bytes *words, longest;
	size_t nwords;
	struct bk_bytes *triples; /* See index_keys.h. */
	size_t ntriples;
	/* The texts of an index query. The first has all words, and each other one is a word
	 * after an escaped dot. */
	struct bk_buf spellings[1 + DOTS_MAX];
	struct bk_bytes alternatives[1 + DOTS_MAX];
	size_t ndots;
};

void required_words_fini(struct required_words *w);
/* Adds the words of a value that the index is sure to have. The value is not copied,
 * and a NUL must follow it. */
void required_words_add(struct required_words *w, struct bk_bytes value);
/* See the operation `skip` of a sieve. */
size_t required_words_skip(const struct required_words *w,
    struct bk_bytes text);
/* Returns whether a text contains all the words. */
bool required_words_occur(const struct required_words *w, struct bk_bytes text);
/* Returns whether the index or the scan could rule out an entry that otherwise matches. Unless
 * `is_suspect`, only escaped letters and digits can be the cause. */
bool required_words_are_hidden(const struct required_words *w,
    struct bk_bytes payload, bool is_suspect);
/* Adds the words to an index query. */
void required_words_narrow(const struct required_words *w,
    struct index_query *query);

#endif
