/*
 * under.h - Apache's under-replication tree: which ledgers are short of copies,
 * who works on them, whether work is wanted (spec/metadata.md 7). Java's
 * autorecovery reads and writes the same nodes.
 *
 * Callbacks as in ledger_tree.h; lost answers are looked after in the same way.
 */
#ifndef BK_UNDER_H
#define BK_UNDER_H

#include "meta/ledger/ledger_tree.h"

/* Make the nodes that all of it rests on; ECONFIG when the LAYOUT there is of
 * another kind. To be called once before the rest. */
void bk_under_open(const struct bk_tree *tree, bk_done_cb *cb, void *arg);

/* A ledger's mark. */
struct bk_mark {
	int64_t ledger_id;
	const char *const *missing; /* bookies believed lost; to be checked */
	size_t nmissing;
	int64_t ctime_ms; /* wall clock; 0 unknown */
	int32_t version;
};

/* Mark a ledger, or add to its mark (7.2). Copied. EBADMETA: the mark that is
 * there cannot be read. now_ms: wall clock, for people. */
void bk_under_mark(const struct bk_tree *tree, int64_t ledger_id,
    const char *const *missing, size_t nmissing, int64_t now_ms, bk_done_cb *cb,
    void *arg);
/* The mark, valid during the call; ENONODE when there is none. */
typedef void bk_mark_cb(void *arg, enum bk_status status,
    const struct bk_mark *mark);
void bk_under_read(const struct bk_tree *tree, int64_t ledger_id,
    bk_mark_cb *cb, void *arg);
/* The ledger is whole: take its mark away, if it still has this version, and
 * empty directories with it (7.4). EVERSION: it was marked again; a mark that
 * is gone is success. */
void bk_under_whole(const struct bk_tree *tree, int64_t ledger_id,
    int32_t version, bk_done_cb *cb, void *arg);
/* All marked ledgers, in no order. each() as with bk_ledger_walk(). */
void bk_under_walk(const struct bk_tree *tree, bk_each_ledger_cb *each,
    bk_done_cb *cb, void *arg);

/* A ledger's lock is an ephemeral node: whoever copies has it, and bookies do
 * not collect copies meanwhile (client-protocol.md 4.6). who is for people.
 * EHELD: another has it. */
void bk_under_lock(const struct bk_tree *tree, int64_t ledger_id,
    const char *who, bk_done_cb *cb, void *arg);
/* Whether it is still ours: OK, EHELD by another, ENONODE. */
void bk_under_held(const struct bk_tree *tree, int64_t ledger_id,
    bk_done_cb *cb, void *arg);
void bk_under_unlock(const struct bk_tree *tree, int64_t ledger_id,
    bk_done_cb *cb, void *arg);
/* Who has it; ENONODE when nobody has. */
void bk_under_holder(const struct bk_tree *tree, int64_t ledger_id,
    bk_text_cb *cb, void *arg);

/*
 * The switch. Off is a node of Apache's, which has no end; ours beside it says
 * when it ends (wall clock, as people mean it: a pause that a machine with a
 * wrong clock ends too soon costs work, no data). Whoever wants to work asks
 * first, which ends a pause that is over.
 */
struct bk_under_switch {
	bool off;
	int64_t until_ms; /* 0: no end was given */
};
typedef void bk_under_switch_cb(void *arg, enum bk_status status,
    const struct bk_under_switch *s);
void bk_under_switch(const struct bk_tree *tree, int64_t now_ms,
    bk_under_switch_cb *cb, void *arg);
/* until_ms 0: on. */
void bk_under_set_switch(const struct bk_tree *tree, int64_t until_ms,
    bk_done_cb *cb, void *arg);

/* How long a single lost bookie is waited for, in seconds: ENONODE when it was
 * never set. Setting it to what it is has auditors look at once (7.3). */
typedef void bk_under_delay_cb(void *arg, enum bk_status status,
    int64_t seconds);
void bk_under_delay(const struct bk_tree *tree, struct bk_watch w,
    bk_under_delay_cb *cb, void *arg);
void bk_under_set_delay(const struct bk_tree *tree, int64_t seconds,
    bk_done_cb *cb, void *arg);

/* When all ledgers were last checked whole, ms; ENONODE never. */
void bk_under_checked(const struct bk_tree *tree, bk_id_cb *cb, void *arg);
void bk_under_set_checked(const struct bk_tree *tree, int64_t now_ms,
    bk_done_cb *cb, void *arg);

/*
 * The election of the one auditor (7.1), Java's among the candidates.
 * chosen(arg, true) when we are it, false when we are no more. No callback
 * after free, which gives the vote back; it may come at once.
 */
struct bk_election;
struct bk_election *bk_election_new(const struct bk_tree *tree, const char *who,
    void (*chosen)(void *arg, bool auditor), void *arg);
/* The session's votes are gone (BK_META_NEW_SESSION). */
void bk_election_renew(struct bk_election *e);
void bk_election_free(struct bk_election *e);
/* Who is auditor; ENONODE nobody. */
void bk_election_auditor(const struct bk_tree *tree, bk_text_cb *cb, void *arg);

#endif
