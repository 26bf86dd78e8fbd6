/*
 * call.h - the library's asynchronous calls, waited for: a command does one
 * thing after the other. All run the session's loop until the answer is there.
 */
#ifndef LEDGER_CALL_H
#define LEDGER_CALL_H

#include "client/name/name.h"
#include "tool/connect/session.h"

/* What of a cluster a command needs. */
enum call_need {
	CALL_STORE,     /* the metadata store */
	CALL_NEW_STORE, /* the same; a missing local one is made */
	CALL_BOOKIES,   /* and who the bookies are, as it stands */
	CALL_ANSWERS,   /* and that some run: local ones are started */
	CALL_REPAIRS,   /* as CALL_ANSWERS, but starts every local bookie */
	CALL_WRITES,    /* and that all run; a missing local store is made */
};

/* Open the session named by the common options; exits with a clear line when
 * that fails. NULL: no cluster is named, and our own has no store yet, so there
 * is nothing. */
struct bk_session *call_open(enum call_need need);
/* What a command says of its operands when there is nothing: each is no such
 * ledger or name (66); without operands that is fine. */
int call_nothing(int noperands, char **operands);

/* The end of a command: close the session, and standard output with a check. Returns
 * status, or EX_IOERR when standard output cannot be written. */
int call_end(struct bk_session *s, int status);

/* A command's operand: a ledger's id, or a name. */
struct target {
	const char *text;
	bool is_name;
	int64_t ledger_id;
};
/* Exits 64 on what is neither. */
struct target call_target(const char *operand);
/* Exits 64 unless all of these are names. */
void call_expect_names(char **operands, int n);
/* As call_target() for what is no operand; false if it is neither. */
bool call_parse(const char *text, struct target *t);

/* Say that a name is held, and by whom; 75. */
int call_fail_held(const char *name, const char *holder);

/* BK_OK fills m (the caller's to fini) and *version. */
enum bk_status call_read(struct bk_session *s, int64_t ledger_id,
    struct bk_ledger_meta *m, int32_t *version);
/* Recover and close; the end as closed. password NULL: the stored one. */
enum bk_status call_recover(struct bk_session *s, int64_t ledger_id,
    const struct bk_password *password, int64_t *last, int64_t *length);
enum bk_status call_remove(struct bk_session *s, int64_t ledger_id);
/* A name's chain. ENONAME when there is no such name. */
enum bk_status call_chain(struct bk_session *s, const char *name,
    struct bk_chain *chain);
/* "writing" or "ended". */
const char *call_chain_state(const struct bk_chain *chain);
/* All names, sorted; or the names of the nodes below a path, ENONODE when it is not
 * there. Free them with call_names_free(), also after a failure. */
enum bk_status call_names(struct bk_session *s, char ***list, size_t *n);
enum bk_status call_children(struct bk_session *s, const char *path,
    char ***list, size_t *n);
void call_names_free(char **list, size_t n);
/* The ledgers of a name, oldest first; *places is the caller's to free. */
enum bk_status call_places(struct bk_session *s, const char *name,
    struct bk_name_place **places, size_t *n);
/* Their ids alone; the caller's to free. */
enum bk_status call_name_ids(struct bk_session *s, const char *name,
    int64_t **ids, size_t *n);
/* A number in a ledger's custom metadata; -1 if there is none. */
int64_t call_custom_id(const struct bk_ledger_meta *m, const char *key);
/* The position before which limits (NULL: its own) let go of a name's ledgers. */
enum bk_status call_keep(struct bk_session *s, const char *name,
    const struct bk_keep *limits, bool dry_run, uint64_t *position);
/* The chain a ledger's custom metadata names; -1 if none. */
int64_t call_chain_id(const struct bk_ledger_meta *m);
/* The name whose chain has this id, or NULL; the first call reads all names.
 * Lives as long as the session. */
const char *call_chain_name(struct bk_session *s, int64_t chain_id);
/* Whether no name has this chain. One that cannot be read may have it. */
bool call_chain_is_lost(struct bk_session *s, int64_t chain_id);
/* Who holds a ledger, or NULL: its custom metadata names a chain that still has
 * it, or a shard; what cannot be read counts as held. A name, or words for people;
 * valid until the next call. BK_OK, or why the ledger's record cannot be read. */
enum bk_status call_owner(struct bk_session *s, int64_t ledger_id,
    const char **owner);
/* The same for ledgers of hubs only (shard.c), whose record is m. */
const char *call_shard_owner(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m);
/* All ledger ids, ascending; the caller's to free. */
enum bk_status call_walk(struct bk_session *s, int64_t **ids, size_t *n);

/* For calls that end in a bk_done_cb: hand over call_done and a call_wait that has
 * the session, then take call_result(). For the next call done is to be false. */
struct call_wait {
	struct bk_session *session;
	bool done;
	enum bk_status status;
};
void call_done(void *arg, enum bk_status status);
/* The same for a bk_meta_cb, of which only the status counts. */
void call_replied(void *arg, enum bk_status status,
    const struct bk_meta_reply *reply);
enum bk_status call_result(struct call_wait *w);

/* Who writes a name, from its chain's holder: "process 12 on HOST", and that it is
 * gone where that is known; "" when nobody does. */
#define CALL_HOLDER (BK_HOLDER_TEXT + 8)
void call_holder(const char *holder, char out[CALL_HOLDER]);

#endif
