/*
 * ack_fd.h - explicit acknowledgements on a file descriptor (--ack fd:N).
 *
 * The consumer writes the id of each message that it has finished, one per line
 * and in any order. With several topics, a space and the topic follow the id.
 */
#ifndef SUB_ACK_FD_H
#define SUB_ACK_FD_H

#include "hub-sub/run.h"

struct acks;

/*
 * Start reading ids from fd. changed() is called after ids arrive and at end of
 * file. Return NULL with errno on failure.
 */
struct acks *acks_new(struct run *r, int fd, void (*changed)(void *arg),
    void *arg);
void acks_free(struct acks *a);
/* Record that a message awaits its id. Return 0, or -1 if out of memory. */
int acks_give(struct acks *a, struct topic *t, uint64_t id);
/*
 * Read the last ids after the consumer has closed standard output, waiting
 * briefly for them, and then stop reading. Does not call changed().
 */
void acks_take(struct acks *a);
/* Return the number of messages that await their ids. */
size_t acks_out(const struct acks *a);
/* Return whether no more ids can arrive, normally because of end of file. */
bool acks_ended(const struct acks *a);

#endif
