/*
 * ownership.h - finds the named log or hub shard that uses a ledger.
 *
 * A ledger's custom metadata records the chain or shard that created it. That
 * owner may have dropped the ledger since, so its own metadata is read too. If
 * the owner cannot be read, the ledger counts as in use, which protects it from
 * deletion. Results are cached, so a process must use only one session.
 */
#ifndef LEDGER_OWNERSHIP_H
#define LEDGER_OWNERSHIP_H

#include "tool/connect/session.h"

/* Set *owner to the log name or a description of the owner, or to NULL if the
 * ledger is unused. The text is valid until the next call. Fail only if the
 * ledger's own metadata cannot be read. */
enum bk_status ownership_find(struct bk_session *s, int64_t ledger_id,
    const char **owner);

/* Describe the hub shard that uses the ledger with metadata m, or return
 * NULL. */
const char *ownership_find_shard(struct bk_session *s, int64_t ledger_id,
    const struct bk_ledger_meta *m);

/* Return the name of the log with this chain id, or NULL. The first call reads
 * all names. The string stays valid until the process exits. */
const char *ownership_chain_name(struct bk_session *s, int64_t chain_id);

/* Return true if no named log has this chain id. Return false if any log's name
 * is unreadable, because that log might have the id. */
bool ownership_chain_is_orphan(struct bk_session *s, int64_t chain_id);

#endif
