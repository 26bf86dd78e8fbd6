/*
 * topic_list.h - iterates over the requested topics: first the operands, then
 * the lines of the --topics file. The file is read incrementally, because it
 * may list millions of topics.
 */
#ifndef SUB_TOPIC_LIST_H
#define SUB_TOPIC_LIST_H

#include "hub-sub/options.h"
#include "loop/core/loop.h"

struct list;

enum list_result {
	LIST_TOPIC,
	LIST_WAIT, /* no input yet; ready() will be called */
	LIST_END,
	LIST_BAD, /* an error was reported and ends the list */
};

/* Return NULL if out of memory. */
struct list *list_new(const struct options *o, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg);
void list_free(struct list *l);
/* Get the next topic. The name is valid until the next call. */
enum list_result list_next(struct list *l, struct bk_bytes *topic);
/* Return the exit status for the error that caused LIST_BAD. */
int list_exit(const struct list *l);

#endif
