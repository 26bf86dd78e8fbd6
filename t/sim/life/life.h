/*
 * life.h - the life of an unattended cluster, from minutes to months.
 *
 * Machines run bookies with retention, garbage collection and limbo repair, the
 * repair service, and writers of named logs. Each process is a node with the real
 * runtime and default intervals. Nobody runs a repair or a truncation by hand.
 *
 * A run checks four things:
 * - safety: no acknowledged entry is lost, repeated or deleted early;
 * - progress: within LIFE_BOUND after the faults end, writes finish, all copies
 *   return, and expired data leaves the metadata and the bookies;
 * - cost: the ledgers, metadata nodes, stored bytes and replacements are bounded;
 * - alarms: no process warns if the cluster is healthy or merely slow.
 */
#ifndef T_LIFE_H
#define T_LIFE_H

#include "connect/runtime.h"
#include "meta/codec/ledger_meta.h"
#include "t/sim/cluster/node_conn.h"
#include "t/sim/meta/meta_mem.h"

#include <inttypes.h>
#include <sys/param.h>

#define MINUTE (60 * BK_SECOND)
#define HOUR (60 * MINUTE)
#define DAY (24 * HOUR)

#define LIFE_BOUND HOUR
#define LIFE_CHECK_INTERVAL (7 * DAY)
#define LIFE_CLUSTER "zk://store/ledgers"
#define LIFE_BOOKIES 5
#define LIFE_LEDGER_IDS 256
#define LIFE_LOGS 3
#define LIFE_ENTRIES 512 /* The most entries of one log. */
#define LIFE_ENTRY_MAX 2000

enum machine_state { RUNNING, OFF, PAUSED, UNPLUGGED, DESTROYED };

struct machine {
	struct life *life;
	char name[16];
	enum machine_state state;
	int64_t since;       /* When `state` began. */
	int64_t clock_error; /* How far the wall clock is ahead, in ns. */
	int64_t booted;      /* The simulated time at which the uptime was 0. */
	unsigned boot_id;
	bool shares_kernel; /* Such bookies all register the same machine. */
	struct listener port;
	struct image *disk; /* NULL unless the machine has a bookie. */
	bool has_new_disk;
	/* NULL unless the bookie checks its files at startup; see identity.h. */
	struct sim_identity *identity;
	bool lacks_store;           /* It has no route to the metadata store. */
	int64_t sync_max, read_max; /* The speed of the disk, in ns. */
	struct store *store; /* The ledger storage, while the bookie serves. */
};

struct program {
	struct machine *machine;
	const char *name;
	void (*main)(struct program *p);
	struct log *log; /* The log that the program uses, or NULL. */
	void *arg;       /* The state of any other kind of program. */
	bool is_wanted;  /* The program is started if it has no process. */

	struct node *node; /* NULL unless a process exists. */
	struct bk_loop *loop;
	bool has_exited;
	/* A bookie that is stopped while it connects does not free its memory. */
	bool is_connecting;
	struct bk_meta *meta;
	struct loop_task receive;
	struct sim_event session_timer;
	int64_t session_timeout;
	bool is_cut;
};

struct entry {
	int64_t ledger_id, entry_id;
	int64_t added; /* By life_true_time(). */
	size_t size;
	int run; /* The value of log->runs. */
	bool is_acked, is_deleted;
	/* The version of the ledger's metadata plus 1, and when it last changed. */
	int32_t version;
	int64_t changed;
};

struct log {
	char name[16];
	int64_t keep_age, keep_bytes, keep_count, roll_age;
	bool has_limits; /* The limits have been stored. */
	bool is_striped;
	int copies; /* If not 0, the default quorum sizes of the next writer. */
	struct program *writer, *setter, *reader;
	int runs;    /* How many writers have tried to open the log. */
	bool exists; /* One of them has succeeded. */
	int unsent, unacked;
	bool must_close;
	struct bk_event wake; /* Wakes the writer. */
	struct entry entries[LIFE_ENTRIES];
	int n;
};

struct life {
	struct sim *sim;
	struct sim_net *net;
	struct bk_env *world; /* Runs the metadata store. */
	struct mem_store *store;
	bool verbose;
	char *fault; /* The first violation, or "". It has 200 bytes. */

	/* The bookies' machines come first, then a client's and the store's. */
	struct machine machines[LIFE_BOOKIES + 2];
	int nbookies;
	bool has_admin_commands; /* The bookies execute them. */
	unsigned boots;
	struct machine *store_machine, *bad_clock;
	/* The bookies come first, in the order of their machines. */
	struct program programs[LIFE_BOOKIES + 2 + 3 * LIFE_LOGS];
	int nprograms;
	struct log logs[LIFE_LOGS];
	int nlogs;

	unsigned kinds;  /* One bit for each kind of fault; see faults.c. */
	bool has_nights; /* All machines are paused every night. */
	int64_t slept;   /* The sum of those pauses. */
	int64_t store_delay;
	unsigned store_losses; /* Per 1000 writes. */
	bool is_store_down;
	bool has_lost_disk; /* A lost disk may not be refilled yet. */
	/* The time until which clock faults may have kept data from ageing. */
	int64_t ages_from;
	/* The value of `ages_from` when the bookies last had time to react. */
	int64_t noticed;
	bool is_misdated[LIFE_LEDGER_IDS]; /* See life_has_misdated(). */
	int nfaults; /* Each fault and each lost write counts once. */
	int replacements;
	/* How often a writer's own machine was unplugged. */
	int cut_off_writers;
	/* The calls of life_pass() in which periodic tasks may run. */
	int64_t rounds;
	/* How often full checks and retried repairs may have examined a ledger. */
	int64_t examinations;
	int reads;             /* How often the logs were read. */
	uint64_t stored_bytes; /* What all bookies have been asked to store. */
};

/* life.c: the arguments and the result of life_run() are as for scenario_run(). */
uint64_t life_run(uint64_t seed, bool verbose, char fault[200]);
/* Begin a run without machines. life_stop() kills all programs, and life_free() then
 * returns the hash of the run's events. */
struct life *life_new(uint64_t seed, bool verbose, char fault[200]);
void life_stop(struct life *l);
uint64_t life_free(struct life *l);
void life_fail(struct life *l, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
void life_trace(const struct life *l, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
/* Create the metadata store's first nodes, and apply store_delay and store_losses. */
void life_init_store(struct life *l);
/* Boot a machine that already has its name. */
void life_add_machine(struct life *l, struct machine *m, bool is_slow);
void life_add_bookie(struct machine *m);
struct program *life_add_program(struct machine *m, const char *name,
    void (*run)(struct program *), struct log *g);
/* Have the log's writer add more entries, and close the log if `must_close`. */
void life_feed(struct log *g, int entries, bool must_close);
/* Let time pass. Periodic tasks run only at the end of a long period. */
void life_pass(struct life *l, int64_t ns);

/* machine.c: the true time is the simulated time plus the nightly pauses. */
int64_t life_true_time(const struct life *l);
int64_t machine_wall_ms(void *machine);
void machine_boot(struct machine *m);
/* Change from or to RUNNING. */
void machine_set(struct machine *m, enum machine_state state);

/* program.c: program_current() returns NULL outside a program. */
struct program *program_current(void);
/* Free a process that has exited, and start one if it is wanted. */
void program_supervise(struct program *p);
void program_kill(struct program *p);
/* Cut or restore the metadata connection, as the present faults require. */
void program_update_session(struct program *p);
/* Return a runtime for the calling process, or NULL. */
struct bk_runtime *program_connect(struct program *p);

/* The programs, in daemons.c and clients.c. */
void life_bookie(struct program *p);
void life_repairer(struct program *p);
void life_writer(struct program *p);
void life_setter(struct program *p);
void life_reader(struct program *p);
/* Build entry i of a log. It starts with that number. */
void life_fill(const struct log *g, int i, uint8_t payload[LIFE_ENTRY_MAX]);
/* Give the machine an empty disk. */
void life_format(struct machine *m);

/* faults.c */
void life_choose_faults(struct life *l);
/* Begin or end one fault. */
void life_disturb(struct life *l);
void life_heal(struct life *l);

/* checks.c: life_observe() notes and judges the changes of the ledgers. */
void life_observe(struct life *l);
/* Return whether a ledger remains whose closing was dated before its start, at this
 * call or an earlier one. */
bool life_has_misdated(struct life *l);
/* Return the age from which the log's time limit may delete an entry. */
int64_t life_least_age(const struct life *l, const struct log *g);
/* Fail unless a limit of the log allows that entry i is gone. */
void life_check_deletion(struct life *l, const struct log *g, int i);
/* Allow for the periodic tasks that may run in the next `ns`. */
void life_count_round(struct life *l, int64_t ns);
void life_check_cost(struct life *l);
/* Fail if the cost `n` exceeds `most`. */
void life_check_bound(struct life *l, const char *what, int64_t n,
    int64_t most);
/* Decode a ledger's metadata, or return false if it has none. */
bool life_metadata(const struct life *l, int64_t id, struct bk_ledger_meta *m);

/* progress.c: wait for at most LIFE_BOUND until no work is left. */
void life_settle(struct life *l);

#endif
