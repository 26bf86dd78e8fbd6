/* world.h - the state that the files of the hubs' simulation share; see hubs.h. */
#ifndef T_HUBS_WORLD_H
#define T_HUBS_WORLD_H

#include "client/subscriber/subscriber.h"
#include "meta/hub/hub_tree.h"
#include "t/sim/life/life.h"

#define SITES 2
#define HUBS 3 /* This limit and the next three apply to each site. */
#define USERS 2
#define SHARDS 8
#define TOPICS 4
#define EPISODES 2
#define MESSAGES 2048
#define BODY_MAX 4000

/* So many topics have a retention rule, which outlasts every run. */
#define RETAINED 2

#define FOREACH(p, array, n) \
	for (typeof(*(array)) *(p) = (array); (p) < (array) + (n); (p)++)

/* A machine that runs a hub. */
struct hub_host {
	struct site *site;
	struct machine machine;
	struct program *program;
	char address[32];
	struct relay *relay; /* NULL unless the hub accepts connections. */
	struct loop_task signal;
	int signo;
};

/* A subscription to one topic. */
struct reading {
	struct user *user;
	int topic;
	struct bk_sub_topic *source; /* NULL while no process runs. */
	bool exists, has_ended;
	uint64_t last;       /* The last id that `source` has delivered. */
	uint64_t highest;    /* The same for all processes so far. */
	unsigned references; /* Those of a worker's holder. */
	uint64_t taken;      /* The id that a worker has taken last. */
};

/* A client program, with its own machine. */
struct user {
	struct site *site;
	struct machine machine;
	struct program *program;
	struct bk_event wake;
	int unsent[TOPICS];
	struct reading readings[TOPICS];
	/* A worker finishes its jobs when the timer fires. */
	struct bk_holder *holder;
	struct bk_timer *job_timer;
	uint32_t window;
};

/* The changes of a shard's owner, as the metadata store shows them. */
struct tenure {
	int32_t version; /* That of the shard's node, plus 1. */
	uint64_t epoch;
	char owner[BK_HUB_ID + 1];
	uint64_t last_owner;
	int moves; /* The claims by another hub in this episode. */
	int64_t listed, created; /* Ledgers. */
};

/* What the clients of a region know about one topic; see order.c. */
struct ordering {
	uint64_t started, finished; /* The ids of the latest jobs. */
	int64_t requested,
	    confirmed; /* The times of the current pause, or 0. */
	bool is_in_doubt;
	struct sim *sim;
	uint8_t query[32];
};

/* A region. */
struct site {
	struct world *world;
	struct life life; /* The bookies, the store and all programs. */
	int number;
	char name[8];
	struct hub_host hubs[HUBS];
	int nhubs;
	struct user publishers[USERS], subscribers[USERS];
	int npublishers, nsubscribers;
	bool has_workers;      /* The subscribers share one subscription. */
	struct user historian; /* Reads the retained messages in the end. */
	struct user operator;  /* Creates and deletes topics; see turnover.c. */
	int nfull_disks;
	int nrules;      /* The retention rules that have been stored. */
	bool has_listed; /* The historian has listed the delayed messages. */
	struct tenure tenures[SHARDS];
	struct ordering orderings[TOPICS];
	struct message *by_id[TOPICS][MESSAGES + 1];
};

struct delay {
	int64_t time; /* 0 if the message is not delayed. */
	bool is_dated;
	bool is_unwanted; /* Its publisher will try to cancel it. */
	enum { KEPT, IN_DOUBT, CANCELLED } fate;
	uint64_t id;
	int64_t accepted;
	bool is_listed;
};

struct message {
	const struct user *publisher;
	int topic;
	size_t size;
	int64_t sent;
	struct delay delay;
	struct bk_hub_due due;
	uint64_t unique_key; /* 0 if it has no unique id. */
	int64_t repeated;    /* The time of its latest repeat, or 0. */
	enum { PENDING, ACKNOWLEDGED, REFUSED, UNKNOWN } state;
	bool is_worked[SITES]; /* A worker has received it. */
	uint64_t ids[SITES];   /* 0 until a client has seen the id. */
};

struct world {
	struct sim *sim;
	struct sim_net *net;
	struct life
	    *life; /* That of the first site, for traces and failures. */
	struct site sites[SITES];
	int nsites, nshards;
	int64_t ledger_size, began;
	bool has_delays;   /* Publishers delay and cancel some messages. */
	bool has_queues;   /* Some jobs never finish; see queues.c. */
	bool has_unique;   /* Publishers repeat messages; see unique.c. */
	bool has_order;    /* Jobs are ordered and paused; see order.c. */
	bool has_turnover; /* Topics are deleted; see turnover.c. */
	bool has_started;  /* Every hub has been ready. */

	struct message messages[MESSAGES];
	int nmessages;
	int ncomplete; /* So many messages at the start need no more work. */
	/* From this time on, the hubs must serve promptly. It may be BK_FOREVER. */
	int64_t serves_from;

	int nnames, nrounds, ndeletions; /* The operator's work so far. */

	unsigned kinds; /* One bit for each kind of fault; see faults.c. */
	int nfaults;
	int64_t
	    faulty_time; /* The total duration of the episodes with faults. */
	bool had_wrong_clock;
};

/* daemon.c */
void host_main(struct program *p);
void host_signal(struct hub_host *h, int signo);
bool host_is_drained(const struct hub_host *h);
/* Return the reason that GET /ready would give, or NULL if the hub is ready. */
const char *host_problem(const struct hub_host *h);
/* Return how many shards the metadata store assigns to the hub. */
int host_shards(const struct hub_host *h);
void host_check_rules(const struct hub_host *h);

/* users.c */
struct bk_hub *user_connect(struct user *u, const struct bk_hub_events *events);
void publisher_main(struct program *p);
void publisher_feed(struct user *u, int topic, int n);
void subscriber_main(struct program *p);
struct bk_bytes topic_name(int topic);
bool is_worker(const struct user *u);

/* messages.c: message_new() fills `body`, or returns NULL if the table is full. */
struct message *message_new(const struct user *u, int topic,
    uint8_t body[BODY_MAX]);
void message_fill(const struct message *m, uint8_t body[BODY_MAX]);
/* A client has seen the message with this id. */
void message_note_id(struct message *m, struct site *s, uint64_t id);
/* Return the message that has this body, or NULL. */
struct message *message_identify(struct world *w, struct bk_bytes got);
void message_fail(const struct message *m, const char *kind, const char *what,
    const char *where);
void message_published(struct message *m, enum bk_status status, uint64_t id);
void message_delivered(struct reading *r, const struct bk_hub_message *got);
/* The publisher's process has ended without the results of its last messages. */
void messages_abandon(const struct user *u);
/* Fail if a message is overdue. Return whether all messages are complete. */
bool messages_check_progress(struct world *w);
void messages_check_order(const struct site *s);

/* delays.c */
struct bk_hub_due delay_choose(struct message *m);
/* Return whether a delayed message must reach the subscribers before the run ends. */
bool delay_is_expected(const struct message *m);
/* Return how much longer than others a message may take once the hubs serve again. */
int64_t delay_allowance(const struct message *m);
void delay_check_delivery(const struct message *m, int64_t date,
    const char *where);
/* These two functions block. */
void delays_cancel_some(const struct user *u, struct bk_hub *h);
void delays_list(struct site *s, struct bk_hub *h);
void delays_check_end(const struct site *s);

/* unique.c: unique_choose() returns a new message's key, or 0. */
uint64_t unique_choose(struct message *m);
void unique_repeat_one(const struct user *u, struct bk_hub *h);
/* Check the result of a repeat, or return false if the tag is not that of a repeat. */
bool unique_repeat_ended(void *tag, enum bk_status status, uint64_t id);

/* queues.c */
bool has_queue(const struct user *u);
/* Return whether some jobs of the topic never finish. */
bool has_endless_jobs(const struct reading *r);
/* Report on a job, or return false if its topic has only ordinary messages. */
bool queue_run_job(struct reading *r, const struct bk_hub_response *delivery);
void queue_check_lag(const struct reading *r,
    const struct bk_hub_response *position);

/* order.c */
bool is_ordered(const struct reading *r);
void order_check_arrival(const struct reading *r);
/* Check the start of a job. Return true if its try has failed at once. */
bool order_run_job(struct reading *r, const struct bk_hub_response *delivery);
void order_note_end(const struct reading *r);
/* Perhaps pause or resume a topic. */
void order_operate(const struct user *u, struct bk_hub *h);

/* turnover.c */
void operator_main(struct program *p);

/* faults.c */
enum {
	FROM_BOOKIES = 1,
	FROM_HUBS = 2,
	FROM_STORE = 4,
	FROM_USERS = 8,
	FROM_REMOTE = 16
};
void faults_choose(struct world *w);
/* Begin one fault, and perhaps end others. */
void faults_disturb(struct world *w);
/* Cut a hub off as the FROM_* bits say. It may still reach `spared` bookies. */
void faults_partition(struct hub_host *h, unsigned from, int spared);
/* Let each sync of the site's bookies take up to `ns`, or the usual time if `ns` is 0. */
void faults_delay_syncs(struct site *s, int64_t ns);
/* Drop the hub's packets to the bookies. Their responses still arrive. */
void faults_drop_writes(struct hub_host *h);
/* Turn off the hub's machine and those of all bookies. */
void faults_cut_power(struct hub_host *h);
void faults_heal(struct world *w);

/* costs.c */
void costs_observe(struct site *s);
/* Fail if a shard has moved more than `most` times since the last call. */
void costs_check_moves(struct world *w, int most, const char *when);
bool costs_has_many_orphans(const struct site *s);
void costs_check(const struct site *s);

/* episodes.c */
void episodes_run(struct world *w);
/* Crash a hub while only a part of its log is synced, and wait for the recovery. */
void episodes_crash_before_sync(struct world *w);

#endif
