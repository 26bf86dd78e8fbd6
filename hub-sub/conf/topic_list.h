/*
 * topic_list.h - iterates over the requested topics: first the operands, then
 * the lines of the --topics file.
 *
 * A run that changes subscriptions loads the file first, so that an invalid
 * line changes nothing. Other runs read it incrementally, and so does a consumer
 * whose topics arrive through a pipe while it runs.
 */
#ifndef SUB_TOPIC_LIST_H
#define SUB_TOPIC_LIST_H

#include "hub-sub/conf/options.h"
#include "loop/core/loop.h"

struct topic_list;

enum list_result {
	LIST_TOPIC,
	LIST_WAIT, /* no input yet; ready() will be called */
	LIST_END,
	/* The topic list is invalid or unreadable. The error has been logged,
	 * and no more topics follow. */
	LIST_BAD,
};

/* Load the --topics file into the empty buffer `names`, if the options call for
 * that. Otherwise the buffer stays unallocated. Return 0, or an exit status
 * after logging an error. */
int topic_list_load(const struct options *o, struct bk_buf *names);
/* Create the iterator. `names` is the result of topic_list_load(). If topic_list_next()
 * returns LIST_WAIT, ready() is called once more input arrives. Return NULL if the list
 * cannot be read. */
struct topic_list *topic_list_new(const struct options *o,
    const struct bk_buf *names, struct bk_loop *loop, void (*ready)(void *arg),
    void *arg);
void topic_list_free(struct topic_list *l);
/* Get the next topic. The name is valid until the next call. */
enum list_result topic_list_next(struct topic_list *l, struct bk_bytes *topic);
/* Return the exit status for the error that caused LIST_BAD. */
int topic_list_exit(const struct topic_list *l);

#endif
