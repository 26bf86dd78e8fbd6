/* machines.c - finds out whether several machines have recently written to a journal. */
#include "bk-add/bk-journal/machines.h"

#include "base/log/log.h"
#include "base/os/clock.h"
#include "bk-add/bk-journal/boots.h"
#include "bk-add/bk-journal/files.h"

#include <sysexits.h>

/* A machine is still writing if its last entry is no older than this. */
#define RECENT_MS INT64_C(86400000)

static bool
is_recent(const struct stamp *entry)
{
	return ((int64_t)(entry->realtime / 1000) >= bk_wall_ms() - RECENT_MS);
}

/* Return whether the filters allow only one machine id or host name. */
static bool
selects_one_machine(const struct journal_operands *operands)
{
	size_t ids = 0, hosts = 0;

	for (size_t i = 0; i < operands->matches.n; i++) {
		const char *match = operands->matches.all[i];

		if (strcmp(match, "+") == 0)
			return (false);
		ids += strstr(match, "_MACHINE_ID=") == match;
		hosts += strstr(match, "_HOSTNAME=") == match;
	}
	return (ids == 1 || hosts == 1);
}

static bool
on_machine(void *matches, struct bk_bytes line)
{
	if (line.len == ID_SIZE - 1)
		words_add(matches, "_MACHINE_ID=%.*s", (int)line.len,
		    (const char *)line.data);
	return (true);
}

/* Count the machines that are still writing. An id whose last entry precedes the first one
 * of this machine's id does not count, because it is this machine's former id. */
static enum bk_status
count_machines(struct journalctl *c, size_t *count)
{
	struct words matches = {0};
	struct stamp last, own_first = {0};
	uint64_t latest_other = 0;
	enum bk_status status = journalctl_query(c, 0,
	    (const char *[]){"--field=_MACHINE_ID", NULL}, on_machine,
	    &matches);

	for (size_t i = 0; i < matches.n && status == BK_OK; i++) {
		status = boots_find_entry(c, matches.all[i], true, &last);
		if (status != BK_OK || !is_recent(&last))
			continue;
		++*count;
		if (own_first.realtime == 0 &&
		    strcmp(last.boot, stamp_running_boot()) == 0)
			status = boots_find_entry(c, matches.all[i], false,
			    &own_first);
		else if (last.realtime > latest_other)
			latest_other = last.realtime;
	}
	if (latest_other < own_first.realtime)
		*count = 1;
	words_fini(&matches);
	return (status);
}

/* Count the machines that share one id and are still writing. */
static size_t
count_clones(const struct outline *o)
{
	size_t count = 0;

	for (size_t i = 0; i < o->nboots; i++)
		count += is_recent(&o->boots[i]);
	return (count > 1 && journal_files_have_several_writers(o) ? count : 1);
}

enum bk_status
machines_check(const struct outline *o, struct journalctl *c, const char *log)
{
	enum bk_status status = BK_OK;
	size_t count = 0;

	if (!o->has_several_machines &&
	    (c->operands->names_files || c->operands->merges))
		count = count_clones(o);
	else if (o->has_several_machines && !selects_one_machine(c->operands))
		status = count_machines(c, &count);
	if (status != BK_OK || count <= 1)
		return (status);
	bk_log(BK_LOG_ERROR,
	    "%s: not starting this log, because several machines are writing to the "
	    "journal, and their late entries would be skipped; ship each machine's files "
	    "to its own log, with -- --file=PATTERN or -- _MACHINE_ID=ID",
	    log);
	c->exit = EX_USAGE;
	return (BK_ESYS);
}
