/* store_disk_check.c - checks that the disk of an embedded metadata store has free space. */
#include "bk-ledger/status/checks.h"

enum bk_status
check_store_disk(struct survey *v)
{
	const struct bk_store_disk disk = v->server.disk;
	const char *dir = v->runtime->meta->dir;
	struct health *h = v->health;
	char left[32], total[32];

	if (!bk_store_disk_is_nearly_full(disk))
		return (BK_OK);
	health_problem(h, HEALTH_DISK,
	    "the metadata store's disk has only %s of %s free",
	    health_size(h, (int64_t)disk.free, left),
	    health_size(h, (int64_t)disk.size, total));
	health_fix(h, "df -h",
	    "on the server; free space there, or writers will fail");
	if (dir != NULL)
		health_fix_append(h, "", dir);
	return (BK_OK);
}
