/*
 * meta_client.h - a blocking metadata store client for tests.
 *
 * Each call runs the loop until it completes, and the client records the watch
 * events and state changes that arrive meanwhile. No wait exceeds META_LIMIT; a
 * call that takes longer returns BK_ETIMEOUT.
 */
#ifndef T_META_CLIENT_H
#define T_META_CLIENT_H

#include "meta/store/meta.h"

#include <sys/types.h>

#define META_LIMIT (30 * BK_SECOND)
#define META_EVENTS 64

/* A copy of the result of one call. */
struct meta_result {
	bool done;
	enum bk_status status;
	char path[BK_PATH_MAX + 1];
	uint8_t *data;
	size_t len;
	struct bk_node_stat stat;
	char names[2000]; /* child names, each followed by a space */
	size_t nchildren;
	size_t failed;
	/*
	 * Sequence number in the order of arrival, counting both results and
	 * watch events.
	 */
	unsigned order;
};

struct meta_event {
	enum bk_watch_event event;
	char path[BK_PATH_MAX + 1];
	unsigned order;
};

struct meta_client {
	struct bk_loop *loop;
	struct bk_meta *meta;
	/* The reason for the failure to open the store, if `meta` is NULL. */
	enum bk_status open_status;
	char why[512];

	enum bk_meta_state state; /* the last state reported */
	enum bk_status state_status;
	char reason[512];
	/* How many times each state has been reported. */
	size_t nstates[BK_META_FAILED + 1];

	struct meta_event events[META_EVENTS];
	size_t nevents;
	unsigned order;
	struct meta_result result; /* result of the last call */
};

/* Open a client. Several clients may share one loop. */
void meta_client_open(struct meta_client *c, struct bk_loop *loop,
    const char *cluster, const struct bk_meta_config *config);
void meta_client_close(struct meta_client *c);
void meta_result_fini(struct meta_result *a);

/*
 * Run the event loop until, respectively, `n` watch events have arrived,
 * `state` has been reported `times` times, or *done is true. Return false on
 * timeout.
 */
bool meta_await_events(struct meta_client *c, size_t n);
bool meta_await_state(struct meta_client *c, enum bk_meta_state state,
    size_t times);
bool meta_await(struct meta_client *c, const bool *done);

/* Return a watch that records its events in c->events. */
struct bk_watch meta_watch(struct meta_client *c);
/* Describe event i as text such as "created /a", or return "none". */
const char *meta_event_text(const struct meta_client *c, size_t i);

/*
 * Each of these functions makes one call, waits for it and returns its status.
 * The full result is in c->result.
 */
enum bk_status meta_create(struct meta_client *c, const char *path,
    const char *text, enum bk_node_kind kind);
enum bk_status meta_create_path(struct meta_client *c, const char *path,
    const char *text);
enum bk_status meta_get(struct meta_client *c, const char *path,
    struct bk_watch w);
enum bk_status meta_exists(struct meta_client *c, const char *path,
    struct bk_watch w);
enum bk_status meta_children(struct meta_client *c, const char *path,
    struct bk_watch w);
enum bk_status meta_set(struct meta_client *c, const char *path,
    const char *text, int32_t version);
enum bk_status meta_remove(struct meta_client *c, const char *path,
    int32_t version);
enum bk_status meta_multi(struct meta_client *c, const struct bk_meta_op *ops,
    size_t nops);
enum bk_status meta_sync(struct meta_client *c);
enum bk_status meta_verify(struct meta_client *c);
enum bk_status meta_pause(struct meta_client *c, int64_t delay);
/* Return the data of the last result as a string. */
const char *meta_text(const struct meta_client *c);
/*
 * Poll until the node exists, or until it is missing if `exists` is false.
 * Return false on timeout.
 */
bool meta_await_node(struct meta_client *c, const char *path, bool exists);

/* For asynchronous calls: clear a result with meta_begin(), then pass it as the
 * argument of the callback meta_on_result(). */
void meta_begin(struct meta_result *a);
void meta_on_result(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply);

struct bk_bytes meta_bytes(const char *text);

/*
 * Run this test program again as a child process, with the NULL-terminated
 * arguments `args`. Wait until the child prints a line, and return its pid.
 * Return -1 on failure.
 */
pid_t meta_spawn(const char *const *args);
/* In the child, print the line that meta_spawn() waits for. */
void meta_say_ready(void);
/* In the child, create an ephemeral node, report readiness and run until
 * killed. Return an exit status. */
int meta_hold(struct meta_client *c, const char *path);
/* Send a signal to a child and wait for it to exit. */
void meta_kill(pid_t pid, int signo);

#endif
