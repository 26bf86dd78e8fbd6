/* list.h - the topics asked for: operands, then the lines of a file, which may
 * be millions. */
#ifndef SUB_LIST_H
#define SUB_LIST_H

#include "hub-sub/options.h"
#include "loop/core/loop.h"

struct list;

enum list_result {
	LIST_TOPIC,
	LIST_WAIT, /* ready() follows */
	LIST_END,
	LIST_BAD, /* reported; nothing more comes */
};

/* NULL when out of memory. */
struct list *list_new(const struct options *o, struct bk_loop *loop,
    void (*ready)(void *arg), void *arg);
void list_free(struct list *l);
/* The next one, valid until the next call. */
enum list_result list_next(struct list *l, struct bk_bytes *topic);
/* The exit status after LIST_BAD. */
int list_exit(const struct list *l);

#endif
