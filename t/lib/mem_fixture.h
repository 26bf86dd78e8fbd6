/*
 * mem_fixture.h - a cluster's metadata tree in the in-memory metadata store,
 * for unit tests. The fixture can wait for a call to complete, and can drop
 * requests and responses. It records every write in the format of
 * t/data/peer/metadata.txt.
 */
#ifndef T_MEM_FIXTURE_H
#define T_MEM_FIXTURE_H

#include "meta/ledger/ledger_tree.h"
#include "t/sim/meta_mem.h"

struct fixture {
	struct mem_store *store;
	/* Has the root "/ledgers" and the hierarchical layout. */
	struct bk_tree tree;
	/* One line per write to the store; the array ends with NULL. */
	char **trace;
	size_t ntrace;

	/* The result of the last call. */
	bool done;
	enum bk_status status;
	int64_t id;
	int32_t version;
	struct bk_ledger_meta m;
};

void fixture_init(struct fixture *f);
void fixture_fini(struct fixture *f);
/* Clear the trace. */
void fixture_clear(struct fixture *f);
/* Count the trace lines that begin with start. */
size_t fixture_count(const struct fixture *f, const char *start);

/*
 * Connect a new client, with its own session, to the fixture's store, and
 * return the metadata tree as that client sees it.
 */
struct bk_tree fixture_tree(struct fixture *f);

/* Callbacks that record a result. Their argument is the fixture. */
void fixture_on_done(void *arg, enum bk_status status);
void fixture_on_id(void *arg, enum bk_status status, int64_t id);
void fixture_on_meta(void *arg, enum bk_status status,
    const struct bk_ledger_meta *m, int32_t version);
void fixture_on_reply(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply);

/* Run the store until a fixture callback has been called, and return its
 * status. */
enum bk_status fixture_wait(struct fixture *f);

/* Initialize ledger metadata with one bookie. The caller must free it. */
void fixture_record(struct bk_ledger_meta *m);
/* Create a ledger with one bookie. If id is -1, the id is generated. */
enum bk_status fixture_create(struct fixture *f, int64_t id);

/*
 * A fault to inject into the metadata store. `plan` says what happens to each
 * call whose operation is `op` and whose path contains `path`. At most `times`
 * calls are affected.
 */
struct fixture_loss {
	const char *op;
	const char *path;
	int times;
	struct mem_plan plan;
};
/* Start injecting a fault, or stop if l is NULL. l must remain valid. */
void fixture_lose(struct fixture *f, struct fixture_loss *l);

#endif
