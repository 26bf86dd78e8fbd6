/* gc_cause.c - the keywords for the causes that stop garbage collection. */
#include "format/print/gc_cause.h"

#include <string.h>

static const char *const names[] = {
    [BK_GC_NONE] = "none",
    [BK_GC_RESTORED] = "restored",
    [BK_GC_REMOVED] = "removed",
    [BK_GC_REPLACED] = "replaced",
    [BK_GC_DAMAGED] = "damaged",
    [BK_GC_UNKNOWN] = "unknown",
};

const char *
bk_gc_cause_name(enum bk_gc_cause cause)
{
	return (names[cause]);
}

enum bk_gc_cause
bk_gc_cause_parse(const char *name)
{
	enum bk_gc_cause cause = BK_GC_NONE;

	while (cause < BK_GC_UNKNOWN && strcmp(names[cause], name) != 0)
		cause++;
	return (cause);
}
