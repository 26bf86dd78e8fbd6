/*
 * time_finder.h - finds the time in each line of one input.
 *
 * The first lines vote for the format and the place of their first time. From then on,
 * only that place and the start of the line are read, so a date inside a message is not taken.
 */
#ifndef BK_TIME_FINDER_H
#define BK_TIME_FINDER_H

#include "format/time/time_syntax.h"

/* The number of lines after which the votes are counted, if more are available. */
#define BK_TIME_SAMPLE 256
#define BK_TIME_CANDIDATES 6
#define BK_TIME_DESCRIPTION_SIZE 192

struct bk_time_place {
	uint8_t syntax; /* An enum bk_time_syntax. */
	uint8_t kind;   /* See time_finder.c. */
	uint8_t index;  /* The number of the key, or of the preceding fields. */
	uint8_t before; /* The byte before a time in a field, or 0. */
};

/* Zero the struct, and set `format`, to initialize it. */
struct bk_time_finder {
	const char *format; /* The user's format, or NULL. */
	struct bk_time_place place;
	bool is_implied; /* Nobody has said that the input has times. */
	bool is_elected; /* True if the current vote has chosen the place. */
	bool is_settled; /* True once no more votes are needed. */
	unsigned voters;
	struct bk_time_candidate {
		struct bk_time_place place;
		unsigned votes;
	} candidates[BK_TIME_CANDIDATES];
	struct bk_time_context context;
};

/* Let lines vote, and then choose the place. Repeat that until f->is_settled. */
void bk_time_finder_vote(struct bk_time_finder *f, struct bk_bytes line);
void bk_time_finder_choose(struct bk_time_finder *f);
/* Begin a new vote. The place stays in use until another has won. */
void bk_time_finder_unsettle(struct bk_time_finder *f);
/* Return the time at the chosen place in Unix milliseconds. Without a user's format, a
 * calendar time at the start of the line is the second choice. Return 0 for neither. */
int64_t bk_time_finder_get(struct bk_time_finder *f, struct bk_bytes line);
/* Like bk_time_finder_get(), for a line that is an input by itself. */
int64_t bk_time_finder_get_alone(struct bk_time_finder *f,
    struct bk_bytes line);
/* Return whether the line begins with a date in any built-in format, has one under
 * a key of a time, or is from an access log. `c` only saves work. */
bool bk_time_leads_line(struct bk_bytes line, struct bk_time_context *c);
/* Describe the chosen format and place for the user. */
void bk_time_finder_describe(const struct bk_time_finder *f,
    char text[BK_TIME_DESCRIPTION_SIZE]);

#endif
