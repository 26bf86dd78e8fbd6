/*
 * ack_fd.h - explicit acknowledgements on a file descriptor (--ack fd:N).
 *
 * The consumer writes the id of each message that it has finished, one per line
 * and in any order. With several topics, a line also names the topic: it is "ID
 * TOPIC", or "ID:BASE64" with the topic name in base64. The prefix "retry " hands
 * the message back, "retry=TIME " also chooses its delay, and "reject " gives it up.
 */
#ifndef SUB_ACK_FD_H
#define SUB_ACK_FD_H

#include "hub-sub/subscribe/session.h"

struct ack_fd;

/* Called for each line; see output_owner.conclude. */
typedef bool ack_fd_conclude_cb(struct topic *t, uint64_t id, int status,
    const char *delay);

/* Start reading ids from fd. changed() is called after ids arrive and at end of
 * file. Return NULL with errno on failure. */
struct ack_fd *ack_fd_new(struct session *s, struct bk_loop *loop, int fd,
    ack_fd_conclude_cb *conclude, void (*changed)(void *arg), void *arg);
void ack_fd_free(struct ack_fd *a);
/* Record that the consumer has yet to write the id of a topic's message to the
 * descriptor. */
void ack_fd_expect(struct ack_fd *a, struct topic *t);
/* Undo one ack_fd_expect(), because the consumer will not get that message. */
void ack_fd_cancel(struct ack_fd *a);
/* Wait briefly for the consumer to write its remaining message ids, and then
 * stop reading the descriptor. Call this after the consumer has stopped reading
 * hub-sub's standard output. The changed() callback does not run. */
void ack_fd_drain(struct ack_fd *a);
/* Return the number of messages that the consumer has yet to acknowledge. */
size_t ack_fd_pending(const struct ack_fd *a);
/* Return whether no more ids can arrive, normally because of end of file. */
bool ack_fd_ended(const struct ack_fd *a);

#endif
