/* id_list.h - parses an option value that selects messages: "7,10-12" or "all". */
#ifndef BK_ID_LIST_H
#define BK_ID_LIST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The ranges are in the order in which they were given, and lie between 1 and INT64_MAX. */
struct bk_id_list {
	struct {
		uint64_t first, last;
	} * ranges;
	size_t n;
	bool is_all; /* The only range then covers every id. */
};

/* Parse the value of the option `name`. Commas or white space separate the ids and
 * ranges. Exits on an error. */
void bk_id_list_option(const char *name, const char *text,
    struct bk_id_list *l);
void bk_id_list_fini(struct bk_id_list *l);

#endif
