/* output.h - the destination that writes the messages to standard output. */
#ifndef SUB_OUTPUT_H
#define SUB_OUTPUT_H

#include "hub-sub/subscribe/session.h"

/* With --ack=fd:N, the output leaves the acknowledgements to its owner. */
struct output_owner {
	/* Accept the reader's result for a message, in the form of a command's exit
	 * status. `delay` is the text after "retry=", or NULL. Return false if the reader
	 * does not have the message. */
	bool (*conclude)(struct topic *t, uint64_t id, int status,
	    const char *delay);
	/* Return true while a rejected message is being set aside. */
	bool (*is_publishing)(const void *arg);
	const void *arg;
};

/* Create the destination. `owner` is copied, and is NULL without --ack=fd:N. Return NULL
 * with errno on failure. */
struct destination *output_new(struct session *s, const struct options *options,
    struct bk_loop *loop, const struct output_owner *owner);
/* Return true if a topic waits for space in the output buffer. */
bool output_has_paused(const struct destination *d, struct topic *t);
/* Return the offset in the output at which the next message will begin. */
int64_t output_offset(const struct destination *d);
/* Return the offset from which the reader has certainly not read the output. */
int64_t output_unread_from(struct destination *d);
/* With --ack=fd:N, remove the messages that the reader has not begun to read, as far as
 * possible. Those in the pipe stay there unless `recalls` is true. `on_message` is called
 * for each, from the last to the first, and returns whether it was awaiting a reply. It
 * must not write a message. */
void output_take_back(struct destination *d, bool recalls,
    bool (*on_message)(struct topic *t, uint64_t id));

#endif
