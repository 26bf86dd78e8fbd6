/*
 * api.h - a connection of libbk, and the calls into its thread.
 *
 * Each connection has a thread that runs an event loop, so that sessions stay
 * alive whatever the application does. Only that thread touches the client
 * layers. Application threads hand it tasks. Entries bypass the tasks: they pass
 * through buffers that the connection's lock protects.
 */
#ifndef BK_API_H
#define BK_API_H

/* This header declares BK_OK as an enumerator, so it precedes the macro. */
#include "base/status.h"

#include "api/bk.h"
#include "api/connection/notifier.h"
#include "config/opt/profile.h"
#include "connect/hubs.h"
#include "connect/runtime.h"
#include "env/fiber.h"

#include <pthread.h>

#define BK_API_TEXT 1024 /* The size of an error text. */
#define BK_API_WINDOW_MAX 1000000

/* The values of the settings that a handle may override. */
struct bk_api_settings {
	int64_t ensemble, write_quorum, ack_quorum, roll_size, roll_time;
	int64_t window; /* 0 means no limit. */
	enum bk_digest_type digest;
	struct bk_password password;
	bool has_password;
	bool is_lossy;
	struct bk_keyring *keyring;
	/* This struct owns `password_file`, and `keyring` if `owns_keyring` is true. Other
	 * values are inherited from the connection. */
	struct bk_buf password_file;
	bool owns_keyring;
};

/* Work for the connection's thread. run() must not block. */
struct bk_api_task {
	void (*run)(void *arg);
	void *arg;
	bool is_queued;
	TAILQ_ENTRY(bk_api_task) link;
};

/* The messages of bk_publish_start() whose outcomes have not been collected. */
struct bk_api_outbox {
	void *by_ticket; /* A tree of tsearch(3), which owns them. */
	TAILQ_HEAD(, bk_publication) waiting, finished;
	size_t running;
	/* The running message that the hub client has not accepted yet. */
	const struct bk_api_message *unsent;
	uint64_t last_ticket;
	struct bk_api_task start;
	struct bk_notifier notifier;
};

/* The body and the result of a single published message. */
struct bk_api_message {
	struct bk_bytes body;
	struct bk_bytes envelope; /* See message.h. */
	struct bk_event answered;
	uint64_t id;
};

/* Tracks whether the hubs of one hub client respond. It is zeroed at first. */
struct bk_api_outage {
	struct bk_connection *c;
	struct bk_hub *hub;
	struct bk_timer *timer;
	unsigned silent_checks;
	bool is_watching;
	/* Empty while the hubs respond. The connection's lock protects it. */
	char cause[BK_API_TEXT];
};

struct bk_connection {
	unsigned generation; /* Identifies the process that has the thread. */
	pthread_t thread;
	struct bk_loop *loop;
	struct bk_wake *wake;

	/* The lock protects this group, and the shared state of all handles. */
	pthread_mutex_t lock;
	TAILQ_HEAD(, bk_api_task) tasks;
	size_t ntasks;
	size_t references; /* One for the application, and one per handle. */
	struct bk_api_outbox outbox;

	/* The other members belong to the connection's thread. */
	struct bk_common common;
	struct bk_profile profile;
	struct bk_api_settings settings;
	const char *hub;
	struct bk_buf hub_command; /* See bk_hubs_put_command(). */
	int64_t timeout;           /* The setting "timeout", or 0. */
	/* Each of these is NULL until it is first needed. */
	struct bk_runtime *runtime;
	struct bk_hubs *hubs;
	struct bk_api_outage outage;
	LIST_HEAD(, bk_api_receiver) receivers;
	bool is_reserved; /* See bk_api_reserve(). */
	LIST_HEAD(, bk_appender) appenders;
	size_t abandoned_locks; /* Writer locks that are being released. */
	/* The last error that was logged, and the lines for the logger. */
	char logged[BK_API_TEXT];
	struct bk_buf warnings;
	/* The logger does not get this error again before this time. */
	char last_error[BK_API_TEXT];
	int64_t repeat_error_at;
	struct bk_api_task deliver_warnings;
};

/* A blocking call. The caller sets `c` and the arguments that it has. */
struct bk_api_call {
	struct bk_connection *c;
	const char *name, *subscriber, *settings;
	int64_t ledger;
	const struct bk_position *position;
	unsigned flags;
	void *arg;
	bool awaits_hub;   /* The cluster has listed no running hub. */
	bool is_unlimited; /* The function applies the timeout itself. */
	/* The function frees a handle, so it runs exactly once, even if the
	 * caller is interrupted. */
	bool is_closing;
	/* bk_api_call() sets these four. `why` is the caller's error text. */
	char *why;
	bool has_run;
	int64_t waited;     /* The part of the timeout that is already used. */
	int64_t started_ms; /* The Unix time at which that wait began. */
};

typedef int bk_api_fn(struct bk_api_call *call);

/* Receives the results of requests to the hubs. Those cannot be withdrawn, so a
 * receiver outlives an owner that stops waiting. */
struct bk_api_receiver {
	/* NULL once the owner has released the receiver. */
	void (*done)(void *arg, enum bk_status status, uint64_t id);
	void *arg;
	uint64_t pending; /* The owner counts each request here. */
	bool has_delayed; /* A request was a delayed message. */
	LIST_ENTRY(bk_api_receiver) link;
};

/* The functions below are in result.c. */

/* Return the calling thread's error text, which has BK_API_TEXT bytes. */
char *bk_api_why(void);
/* Write an error text to `why`, and return `result`. */
int bk_api_fail(char *why, int result, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* Like bk_api_fail(), for the result of bk_condition_wait(). `timed_out` is the
 * text of BK_AGAIN. */
int bk_api_fail_wait(char *why, int result, const char *timed_out);
/* Like bk_api_fail(), for the outcome of an entry. The text is `cause` and what
 * the outcome means, so `cause` must not state an outcome itself. */
int bk_api_fail_entry(char *why, int outcome, const char *cause);
/* Copy `line` to the BK_API_TEXT bytes at `to`, and replace the command-line
 * options in it with the names of the settings, except in a command of hub-sub. */
void bk_api_name_settings(char *to, const char *line);
/* Describe a status of the ledger client or of the hub client, without stating
 * an outcome. The text is valid until the next call. */
const char *bk_api_status_text(const struct bk_connection *c,
    enum bk_status status);
const char *bk_api_hubs_text(const struct bk_connection *c,
    const struct bk_hubs *hubs, enum bk_status status);
/* Return by how many ns a slow transfer to or from a hub extends a time limit that
 * has expired. The setting "timeout" is never extended. */
int64_t bk_api_hub_extension(const struct bk_connection *c);
/* Like bk_event_wait(), but extend the call's limit by bk_api_hub_extension(). */
enum bk_status bk_api_hubs_wait(const struct bk_connection *c,
    const struct bk_hubs *hubs, struct bk_event *event, int64_t timeout);
/* Return the public result for a status, or for a program's exit status. */
int bk_api_result(enum bk_status status);
int bk_api_exit_result(int exit_status);
/* Set the error text of a call from `status` and the call's name or ledger, and
 * return the public result. */
int bk_api_report(const struct bk_api_call *call, enum bk_status status);
/* Set the error text of a call to the last error that was logged, unless
 * `result` is BK_OK. Return `result`. */
int bk_api_report_logged(const struct bk_api_call *call, int result);

/* The functions below are in logger.c. */

void bk_api_logger_init(void);
void bk_api_logger_after_fork(void);
/* Start or stop collecting in `c` the lines that the calling thread logs. */
void bk_api_logger_attach(struct bk_connection *c);
void bk_api_logger_detach(struct bk_connection *c);
/* Return whether the caller is the thread of a connection. */
bool bk_api_is_connection_thread(void);

/* The functions below are in thread.c, and run on application threads. */

/* Start a connection's thread. Return NULL with errno on failure. */
struct bk_connection *bk_api_start(void);
/* Return whether the caller may use `c`, which may be NULL. If it may not, set
 * the error text; the result is then BK_INVALID. */
bool bk_api_is_usable(const struct bk_connection *c);
/* Add or drop a reference. The last one ends the thread and frees `c`. */
void bk_api_hold(struct bk_connection *c);
void bk_api_release(struct bk_connection *c);
/* Convert a caller's timeout to a monotonic time, or to BK_FOREVER. */
int64_t bk_api_deadline(int timeout_ms);

/* For the next two functions, the caller holds the lock of `c`. */

/* Queue a task unless it is queued already. Any thread may call this. */
void bk_api_post(struct bk_connection *c, struct bk_api_task *task);
void bk_api_withdraw(struct bk_connection *c, struct bk_api_task *task);

/* The functions below are in call.c. */

/* Run fn(call) in a fiber of the connection, and return its result. Unless the
 * call closes a handle, bk_api_repeat() applies. */
int bk_api_call(struct bk_api_call *call, bk_api_fn *fn);
/* Run fn(call) in the calling fiber. If the connection has the setting "timeout", or the
 * call awaits a hub, repeat that after BK_UNAVAILABLE until the fiber's time limit. */
int bk_api_repeat(struct bk_api_call *call, bk_api_fn *fn);
/* Limit the call's fiber to what call->waited leaves of `timeout`. */
void bk_api_limit(const struct bk_api_call *call, int64_t timeout);

/* The functions below are in outbox.c and publish.c. */

void bk_api_outbox_init(struct bk_connection *c);
void bk_api_outbox_fini(struct bk_connection *c);
/* Let the next message start, because it can no longer overtake `m`. */
void bk_api_outbox_sent(struct bk_connection *c,
    const struct bk_api_message *m);
/* Check a message for the topic call->name. Any thread may call this. */
int bk_api_check_message(const struct bk_api_call *call, struct bk_bytes body);
/* Publish the struct bk_api_message in call->arg, in the calling fiber. */
int bk_api_publish(struct bk_api_call *call);

/* The functions below are in outage.c, and run on the connection's thread. */

/* Return 0, or -1 if out of memory. */
int bk_api_outage_init(struct bk_api_outage *o, struct bk_connection *c,
    struct bk_hub *hub);
void bk_api_outage_fini(struct bk_api_outage *o);
/* Also look for hung hubs while no request is pending, as a consumer must. */
void bk_api_outage_watch(struct bk_api_outage *o);
/* The hub client's callback outage(). */
void bk_api_outage_event(void *outage, bool is_over, const char *what);

/* The functions below are in hubs.c, and run on the connection's thread. */

/* Return a new receiver, or NULL if out of memory. */
struct bk_api_receiver *bk_api_receiver_new(struct bk_connection *c,
    void (*done)(void *arg, enum bk_status status, uint64_t id), void *arg);
/* Pass on the result of one request. */
void bk_api_receiver_done(struct bk_api_receiver *r, enum bk_status status,
    uint64_t id);
/* Discard the remaining results, and free `r` after them. NULL is accepted. */
void bk_api_receiver_release(struct bk_api_receiver *r);
void bk_api_close_hubs(struct bk_connection *c);

/* The functions below run in the fiber of a call. Those that return int give a
 * public result, and set the call's error text. */

/* Check that only `flags` are set. If `is_log`, also check the name. */
int bk_api_check(const struct bk_api_call *call, unsigned flags, bool is_log);
/* Make sure that c->runtime is open, and that it will see every earlier change
 * of the metadata. Restart the local bookies if they have died. */
int bk_api_need_runtime(struct bk_api_call *call);
/* Make sure that c->hubs is open. */
int bk_api_need_hubs(struct bk_api_call *call);
/* Open another hub client, which the caller closes with bk_hubs_close(). */
int bk_api_open_hubs(struct bk_api_call *call,
    const struct bk_hub_events *events, void *arg, struct bk_hubs **hubs);
/* Check that call->name is a valid topic name. */
int bk_api_check_topic(const struct bk_api_call *call);
/* Wait until c->is_reserved is false, and set it; the caller clears it. This
 * keeps calls apart in code that only one fiber at a time may run. */
int bk_api_reserve(struct bk_api_call *call);
/* Return the time limit of a call. */
int64_t bk_api_timeout(const struct bk_connection *c);
/* Return how long an appender may go without storing one of its entries. */
int64_t bk_api_entry_timeout(const struct bk_connection *c);
/* Return how late the hub client may report a timeout. */
int64_t bk_api_hub_precision(const struct bk_connection *c);
/* Return a time limit that lets the hub client report its own timeout first,
 * because it knows whether a message was sent. */
int64_t bk_api_hub_timeout(const struct bk_connection *c);

/* Load the settings of the connection from call->settings, the environment and
 * the configuration files. */
int bk_api_configure(struct bk_api_call *call);

/* The settings that only some handles accept. Each member may be NULL. */
struct bk_api_extra_settings {
	struct bk_api_start *start; /* It receives "seek" or "since". */
	/* The texts of these options are valid only during check(call). */
	struct bk_opt *options;
	bk_api_fn *check;
};

/* Load the settings of a handle from call->settings and the connection. `s` is
 * zeroed, or was loaded by an earlier attempt. `extra` may be NULL. */
int bk_api_settings_load(struct bk_api_call *call, struct bk_api_settings *s,
    const struct bk_api_extra_settings *extra);
/* Parse the setting since. A relative time counts from the start of the call, so that
 * it does not move during an outage. */
int bk_api_parse_since(const struct bk_api_call *call, const char *text,
    int64_t *since_ms);
/* Free loaded or zeroed settings. */
void bk_api_settings_fini(struct bk_api_settings *s);

#endif
