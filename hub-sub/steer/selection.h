/* selection.h - collects the names of the topics that a command line selects. */
#ifndef SUB_SELECTION_H
#define SUB_SELECTION_H

#include "hub-sub/conf/options.h"

/* A zeroed selection is empty. */
struct selection {
	struct bk_bytes *topics; /* each name is allocated */
	size_t n;
};

/* Add the operands, and the topics that topic_list_load() has put into `names`. */
enum bk_status selection_add_named(struct selection *s, const struct options *o,
    const struct bk_buf *names);
/* Add all existing topics that match, with or without a subscription. The call blocks. */
enum bk_status selection_add_matches(struct selection *s,
    const struct bk_hubs *h, const char *subscriber, const char *pattern);
/* Sort the names and remove duplicates, which selection_has() requires. */
void selection_sort(struct selection *s);
bool selection_has(const struct selection *s, struct bk_bytes topic);
/* Add all topics of another selection. */
void selection_copy(struct selection *to, const struct selection *from);
void selection_fini(struct selection *s);

#endif
