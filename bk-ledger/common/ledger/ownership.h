/*
 * ownership.h - finds the named log or hub shard that uses a ledger.
 *
 * A ledger's custom metadata records the named log or shard that created it.
 * That owner may no longer list the ledger, so the owner's metadata is read
 * too. If it cannot be read, the ledger counts as in use, which protects the
 * ledger from deletion. Results are cached for the whole process, so always
 * pass the same runtime.
 */
#ifndef LEDGER_OWNERSHIP_H
#define LEDGER_OWNERSHIP_H

#include "connect/runtime.h"

/* The text that stands in for a ledger's owner if the metadata of its named log
 * is unreadable. "bk-ledger owner" prints this text, so it must not change. */
#define OWNERSHIP_UNREADABLE "a name that cannot be read"

/* Find out what uses a ledger. Set *owner to the name of a named log, to a
 * description of another owner, or to NULL if the ledger is unused. The text is
 * valid until the next call. Fail only if the ledger's own metadata cannot be
 * read. */
enum bk_status ownership_find(struct bk_runtime *s, int64_t ledger_id,
    const char **owner);

/* Return a description of the hub shard that uses this ledger, or NULL if no
 * shard does. `m` is the ledger's metadata. */
const char *ownership_find_shard(struct bk_runtime *s, int64_t ledger_id,
    const struct bk_ledger_meta *m);

/* Return the name of the named log with the id `chain_id`, or NULL. The first
 * call reads the names of all logs. The string stays valid until the process
 * exits. */
const char *ownership_chain_name(struct bk_runtime *s, int64_t chain_id);

/* Report each log that ownership_chain_name() could not look up, and whose ledgers therefore
 * had no name. Return an exit status, which is `code` if there is no such log. */
int ownership_report_names(int code);

/* Return true only if it is certain that no named log has the numeric id
 * `chain_id`. Return false if the id of any named log cannot be read. */
bool ownership_chain_is_orphan(struct bk_runtime *s, int64_t chain_id);

/* A ledger counts as in use if the metadata of its possible owner is unreadable. Report such
 * metadata, and return an exit status, which is `code` if there was none. */
int ownership_report_doubts(int code);

#endif
