/* scouts.h - searches the next ledgers and logs before their turn. */
#ifndef READ_SCOUTS_H
#define READ_SCOUTS_H

#include "client/walk/log_ranges.h"

/* The most ledgers of a log whose part in a period is found before the log's turn. */
#define SCOUT_SPANS_MAX 4

struct run;
struct selection;

/* The state of one source. It starts as all zeros. */
struct scouts {
	SLIST_HEAD(, scout) list;
	struct bk_probes probes;
	/* The members below describe a log that was opened before its turn. */
	bool is_planned;
	struct scout_span {
		int64_t ledger_id;
		struct bk_reader *reader; /* NULL once its turn has come. */
		struct bk_entry_span entries;
	} spans[SCOUT_SPANS_MAX];
	size_t nspans;
};

/* Returns the most logs to open before their turn. */
size_t scouts_logs_ahead(const struct run *run);
/* Finds what may be searched ahead in a log that was opened before its turn. It blocks. */
void scouts_plan(struct selection *s, const struct bk_log_ranges *p);
/* Gives the walk's open ledger its scout, and starts scouts for the next ledgers. */
void scouts_advance(struct selection *s);
/* Forgets the plan, but keeps what has been searched. */
void scouts_drop_plan(struct selection *s);
/* Frees everything. It may be called again. */
void scouts_end(struct selection *s);

#endif
