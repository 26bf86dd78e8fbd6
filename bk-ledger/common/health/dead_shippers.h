/* dead_shippers.h - finds the shippers that have died or cannot read their input. */
#ifndef LEDGER_DEAD_SHIPPERS_H
#define LEDGER_DEAD_SHIPPERS_H

#include "connect/runtime.h"
#include "meta/chain/shipper_record.h"

enum shipper_condition {
	SHIPPER_IGNORED, /* The record is unreadable or obsolete. */
	SHIPPER_ALIVE,
	SHIPPER_ABSENT, /* The shipper still has time to return. */
	SHIPPER_DEAD,
	SHIPPER_CRASHING, /* The shipper dies soon after each start. */
	SHIPPER_INPUT_ERROR,
	SHIPPER_FAILED_START, /* A service has failed before it connected. */
};

struct shipper_item {
	const char *id;
	struct bk_node node;
	struct bk_shipper_record record;
	enum shipper_condition condition;
	/* The time since a steady run. It is negative if the clock was set back. */
	int64_t absent_ms;
};

struct shipper_list {
	struct bk_node ids;
	struct shipper_item *items;
	size_t n;
};

/* Read the records, and change nothing. No shipper is marked as faulty. The
 * caller frees the list even after an error. */
enum bk_status shipper_list_read(struct bk_runtime *s, struct shipper_list *l);
/* Read the records, and find the faulty shippers. Delete the records of those
 * whose logs have all been deleted or have had a later writer. */
enum bk_status shipper_list_find_dead(struct bk_runtime *s,
    struct shipper_list *l);
void shipper_list_fini(struct shipper_list *l);

#endif
