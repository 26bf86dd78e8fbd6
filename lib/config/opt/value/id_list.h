/* id_list.h - parses an option value that selects messages: "7,10-12" or "all". */
#ifndef BK_ID_LIST_H
#define BK_ID_LIST_H

#include "base/id_set.h"

#include <stddef.h>
#include <stdint.h>

struct bk_opt_list;

/* The ranges are sorted, and lie between 1 and INT64_MAX. Only those that overlap are
 * joined, so that an error can name each one that selects nothing. */
struct bk_id_list {
	struct bk_id_range *ranges;
	size_t n;
	bool is_all; /* The only range then covers every id. */
};

/* Parse the values of the option `name`. Commas or white space separate the ids and
 * ranges. Exits on an error. */
void bk_id_list_option(const char *name, const struct bk_opt_list *texts,
    struct bk_id_list *l);
void bk_id_list_fini(struct bk_id_list *l);

#endif
