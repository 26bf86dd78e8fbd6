/*
 * session.h - subscribes to the topics, and passes their messages to a destination.
 *
 * A session subscribes to each topic as it learns the name. The destination decides
 * when each message is acknowledged: in order (topic.h) or individually (assignment.h).
 *
 * The session ends when --count is reached, the consumer closes the output, a
 * signal arrives, a subscription fails or no topic is left. The destination
 * then finishes the messages it has, and the hubs store the acknowledged
 * positions.
 */
#ifndef SUB_SESSION_H
#define SUB_SESSION_H

#include "hub-sub/conf/options.h"
#include "hub-sub/subscribe/destination.h"

/* The receivers of the results of the tasks that only query subscriptions. */
struct session_queries {
	/* For TASK_LAG: accept a topic's number of unacknowledged messages. */
	void (
	    *lag)(const struct options *o, const struct topic *t, uint64_t lag);
	/* For TASK_SURVEY: judge the result of querying a topic's position. Return 0,
	 * or an exit status after logging an error. */
	int (*topic)(void *arg, const struct topic *t, enum bk_status status,
	    const struct bk_hub_response *position);
	/* For TASK_SURVEY: convert the result of querying a stored pattern into the
	 * error to report, or BK_OK. */
	enum bk_status (
	    *pattern)(void *arg, enum bk_status status, const char *why);
	/* For TASK_READ: examine a subscription before the options change it. Return 0, or
	 * the exit status with which the topic ends instead. May be NULL. */
	int (*guard)(const struct options *o, const struct topic *t,
	    enum bk_status status, const struct bk_hub_response *position);
	void *arg;
};

struct session_result {
	int status; /* the exit status */
	int signo;  /* the signal to raise at exit, or 0 */
};

/* The functions below are for the owner of a session. */

/* Create a session. `names` is the result of topic_list_load(); unless the task is a
 * survey, it is freed once it has been read. Return NULL with errno on failure. */
struct session *session_new(const struct options *o, struct bk_hubs *hubs,
    struct bk_buf *names, const struct session_queries *queries);
/* Run the event loop until the session has ended. `d` is NULL unless the task is
 * TASK_READ or TASK_PEEK. */
struct session_result session_run(struct session *s, struct destination *d);
/* Handle a signal. The first one interrupts the session, the next one stops waiting
 * for the destination, and one during closing stops waiting for the hubs. */
void session_signal(struct session *s, int signo);
/* Free a session, which may be NULL. Free its destination first. */
void session_free(struct session *s);
/* Report that no hub has ever run, and return the exit status. Every topic then
 * counts as empty, and no subscription exists. */
int session_without_hubs(const struct options *o);

/* The functions below are for destinations. */

/* Reserve `size` zeroed bytes in every topic, and return the key for topic_data().
 * Call this before session_run(). */
size_t session_reserve_topic_data(struct session *s, size_t size);
/* With --shared, pass queued messages on at the end of this loop iteration. Call this
 * when the destination can accept messages again. */
void session_wake(struct session *s);
/* Start the time of --idle-exit again. */
void session_note_activity(struct session *s);
/* Do not count the message that is being accepted towards --count. */
void session_exempt_from_count(struct session *s);
/* Count such a message after all, which may end the session. */
void session_add_to_count(struct session *s);

/* End the session with this exit status, once the pending messages have been
 * processed or discarded. */
void session_end(struct session *s, int status);
/* Like session_end(), but interrupt the session: the waiting messages are not
 * processed, even if the session is already ending because --count was reached. */
void session_abort(struct session *s, int status);
/* Log the error and end the session. */
void session_out_of_memory(struct session *s);
/* Close the subscriptions, after which session_run() returns. */
void session_close(struct session *s);
/* Like session_close(), but wait only briefly, and let hub-sub end by SIGPIPE. */
void session_close_broken_pipe(struct session *s);

/* Return false once the session is ending or has reached --count. */
bool session_expects_messages(const struct session *s);
bool session_is_interrupted(const struct session *s);
bool session_is_signalled(const struct session *s);

#endif
