/* writer_impl.h - the state of a ledger writer, shared by writer*.c. */
#ifndef BK_WRITER_IMPL_H
#define BK_WRITER_IMPL_H

#include "base/pin.h"
#include "client/core/add_pipeline.h"
#include "client/core/watch.h"
#include "client/core/weakref.h"
#include "client/ledger/writer.h"

/* The state of an ensemble change; see writer_change.c. */
struct bk_change {
	bool running;   /* a metadata update is pending */
	bool unknown;   /* the last update may or may not have been applied */
	uint32_t again; /* tick at which to retry such an update */
	int64_t first;  /* first entry of the new fragment */
	char **lost;    /* failed bookies by position; NULL if unchanged */
	char **spare;
};

struct bk_lac_push;

struct bk_writer {
	LIST_ENTRY(bk_writer) link;
	struct bk_client *c;
	struct bk_weakref *weakref;
	int64_t ledger_id;
	struct bk_ledger_meta meta;
	int32_t version;
	struct bk_digester digester;
	struct bk_keyring *keyring; /* encryption keys, or NULL */
	struct bk_pipeline pipeline;
	struct bk_ledger_watch *watch;
	struct bk_change change;
	struct bk_timer *connect; /* connects an idle writer to its bookies */
	bool verifying;           /* writer_verify.c is reading the metadata */
	int64_t verify_time;      /* when that read began */

	struct bk_writer_events events;
	void *arg;
	struct bk_timer *notify; /* runs the caller's callbacks */
	struct bk_pins pins;     /* held while those callbacks run */
	int64_t length;          /* payload bytes of all entries added */
	int64_t reported;        /* last entry passed to acked() */
	enum bk_status status;   /* the failure, or BK_OK */
	bool reported_failure;
	bool wants_capacity;

	int64_t shared;   /* highest LAC that the bookies know */
	int64_t lac_sent; /* explicit LAC that is being or will be sent */
	int lac_stored;   /* bookies that have stored lac_sent */
	struct bk_lac_push *pushes;
	struct bk_timer *idle;

	bool closing; /* bk_writer_close() has been called */
	bool close_running;
	bool recovered; /* another client closed it with every acked entry */
	bool closed;    /* this writer has stored the state CLOSED */
	uint32_t closed_at; /* tick at which closed was set */
	bool close_ended;   /* close_status is final */
	enum bk_status close_status;
	bk_done_cb *close_cb;
	void *close_arg;
};

/* Stop the writer with an error. Only the first error is kept. */
void bk_writer_fail(struct bk_writer *w, enum bk_status status);
/* Schedule the caller's callbacks to run from the event loop. */
void bk_writer_notify(struct bk_writer *w);
/* Adopt m as the writer's metadata and write to its last ensemble from now
 * on. */
void bk_writer_adopt_meta(struct bk_writer *w, const struct bk_ledger_meta *m,
    int32_t version);
/* Return BK_OK if m shows that the ledger is open and still belongs to this
 * writer, or else the error with which the writer must fail. */
enum bk_status bk_writer_check_owned(const struct bk_writer *w,
    const struct bk_ledger_meta *m);
/* Adopt freshly read metadata, or fail if the writer has lost the ledger. */
bk_ledger_meta_cb bk_writer_check_meta;

/* writer_change.c */
void bk_writer_on_member_lost(void *arg);
void bk_writer_tick(void *arg);
void bk_change_fini(struct bk_writer *w);

/* writer_verify.c */
int bk_writer_verify_init(struct bk_writer *w);
/* Read the metadata if a member is unverified. */
void bk_writer_verify(void *arg);

/* writer_lac.c */
int bk_writer_lac_init(struct bk_writer *w);
void bk_writer_lac_fini(struct bk_writer *w);
/* Schedule an explicit LAC if no pending add will carry the current LAC. */
void bk_writer_schedule_lac(struct bk_writer *w);

/* writer_close.c: advance a requested close as far as is possible now. */
void bk_writer_close_step(struct bk_writer *w);

#endif
