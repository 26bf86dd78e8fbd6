/*
 * scope.c - assigns a call to a log, so that the checks of different logs can overlap.
 *
 * This reads no node. The log of a ledger is the one that the call's own data names, because
 * the rules refuse a write that names another log than the stored ledger does. Two calls for
 * one ledger conflict by its id, whichever logs they name.
 */
#include "bk-bookied/bk-gate/rules/rules_impl.h"

#include <string.h>

/* Return false if `log` is invalid, or if the scope has another log. */
static bool
add_log(struct rules_scope *scope, struct bk_bytes log)
{
	if (*scope->log != '\0')
		return (bk_bytes_equal(bk_text_bytes(scope->log), log));
	if (log.len == 0 || log.len > BK_NAME_MAX)
		return (false);
	memcpy(scope->log, log.data, log.len);
	scope->log[log.len] = '\0';
	return (true);
}

/* Return false if the scope has another id. */
static bool
add_id(struct rules_scope *scope, int64_t id)
{
	if (scope->id == -1)
		scope->id = id;
	return (scope->id == id);
}

static bool
add_ledger(struct rules_scope *scope, const struct bk_meta_op *op, int64_t id)
{
	struct bk_ledger_meta m;
	bool is_added;

	/* A read changes no log, so another operation of a multi may name one. */
	if (op->kind == BK_OP_CHECK)
		return (add_id(scope, id));
	bk_ledger_meta_init(&m);
	is_added = op->kind != BK_OP_DELETE &&
	    bk_ledger_meta_decode(op->data, &m, nullptr) == BK_OK &&
	    add_log(scope, bk_ledger_log_name(&m)) && add_id(scope, id);
	bk_ledger_meta_fini(&m);
	return (is_added);
}

static bool
add_operation(struct rules_scope *scope, struct rules_peer *peer,
    const struct bk_meta_op *op)
{
	struct target t = rules_target(peer->tree, op->path);
	const char *log;

	if (t.kind == TARGET_NAME)
		return (add_log(scope, bk_text_bytes(t.name)));
	if (t.kind == TARGET_LEDGER)
		return (add_ledger(scope, op, t.id));
	/* The next operation names the log of a new chain. */
	if (t.kind == TARGET_CHAIN && op->kind == BK_OP_CREATE)
		return (add_id(scope, t.id));
	log =
	    rules_is_chain_part(t.kind) ? rules_known_log(peer, t.id) : nullptr;
	return (log != nullptr && add_log(scope, bk_text_bytes(log)));
}

struct rules_scope
rules_scope_of(struct rules_peer *peer, const struct bk_meta_call *call)
{
	enum target_kind kind = rules_target(peer->tree, call->path).kind;
	struct rules_scope scope = {.id = -1,
	    .reads = bk_meta_call_reads(call)};
	struct bk_meta_op op = rules_operation_of(call);
	bool is_assigned = true;

	/* Generating or releasing an id neither depends on a log nor changes one. */
	if (kind == TARGET_ID_PREFIX || kind == TARGET_ID)
		return (scope);
	if (call->kind != BK_META_CALL_MULTI)
		is_assigned = add_operation(&scope, peer, &op);
	for (size_t i = 0; is_assigned && i < call->nops; i++)
		is_assigned = add_operation(&scope, peer, &call->ops[i]);
	scope.is_exclusive = !is_assigned || *scope.log == '\0';
	return (scope);
}

bool
rules_scopes_conflict(const struct rules_scope *a, const struct rules_scope *b)
{
	bool share_log = *a->log != '\0' && strcmp(a->log, b->log) == 0;
	bool share_id = a->id != -1 && a->id == b->id;

	if (a->is_exclusive || b->is_exclusive)
		return (true);
	return ((share_log || share_id) && !(a->reads && b->reads));
}
