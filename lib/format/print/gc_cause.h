/* gc_cause.h - why a bookie's garbage collection keeps ledgers that have no metadata. */
#ifndef BK_GC_CAUSE_H
#define BK_GC_CAUSE_H

enum bk_gc_cause {
	BK_GC_NONE,     /* No ledger is kept. */
	BK_GC_RESTORED, /* The metadata may have been restored from a backup. */
	BK_GC_REMOVED,  /* Named logs or hubs still use the ledgers. */
	BK_GC_REPLACED, /* The store is empty or belongs to another cluster. */
	BK_GC_DAMAGED,  /* The store is corrupt. */
	BK_GC_UNKNOWN,  /* A later release has reported another cause. */
};

/* Convert a cause to and from its keyword in admin replies and metrics. */
const char *bk_gc_cause_name(enum bk_gc_cause cause);
enum bk_gc_cause bk_gc_cause_parse(const char *name);

#endif
