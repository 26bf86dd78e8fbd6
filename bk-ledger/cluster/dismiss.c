/* dismiss.c - forgets the shippers that will not return, or the last backup. */
#include "bk-ledger/cluster/dismiss.h"

#include "bk-ledger/common/health/dead_shippers.h"
#include "bk-ledger/common/health/last_backup.h"

#include "base/log/log.h"
#include "base/text/printable.h"

#include <sysexits.h>

static int
dismiss_backup(const struct bk_tree *tree, bool dry_run)
{
	struct last_backup last;
	enum bk_status status = last_backup_read(tree, &last);

	if (status == BK_OK && !last_backup_is_recorded(&last)) {
		bk_log(BK_LOG_ERROR, "the cluster has no record of a backup");
		return (EX_NOINPUT);
	}
	if (status == BK_OK && !dry_run)
		status = last_backup_forget(tree);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot dismiss the backup"));
	(void)puts("backup");
	return (EX_OK);
}

int
dismiss_record(struct bk_runtime *s, const char *which, bool dry_run)
{
	struct shipper_list list;
	enum bk_status status = shipper_list_read(s, &list);
	bool found = false;

	for (size_t i = 0; status == BK_OK && i < list.n; i++) {
		const struct shipper_item *item = &list.items[i];

		if (item->condition != SHIPPER_ABSENT ||
		    (strcmp(which, item->record.host) != 0 &&
			strcmp(which, item->record.name) != 0))
			continue;
		found = true;
		if (!dry_run)
			status = bk_shipper_record_remove(&s->tree, item->id);
		if (status == BK_OK)
			bk_print_printable(stdout, item->record.name, "\n");
	}
	shipper_list_fini(&list);
	if (status != BK_OK)
		return (bk_runtime_fail(status, "cannot dismiss %s", which));
	/* Dismissing a host that is called "backup" must not silence the backup alert. */
	if (!found && strcmp(which, "backup") == 0)
		return (dismiss_backup(&s->tree, dry_run));
	if (!found)
		bk_log(BK_LOG_ERROR,
		    "%s: no dead shipper has this host or name; 'bk-ledger status' "
		    "lists the dead shippers",
		    which);
	return (found ? EX_OK : EX_NOINPUT);
}
