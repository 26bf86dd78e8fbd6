/* index_file.c - removes, checks and restores the file of an open index. */
#include "bk-bookied/files/index.h"
#include "bk-bookied/files/index_format.h"
#include "bk-bookied/files/index_impl.h"
#include "bk-bookied/io/disk.h"
#include "bk-bookied/io/filenames.h"
#include "bk-bookied/io/presence.h"

int
index_remove(struct index *ix)
{
	char name[FILENAME_SIZE];

	ix->is_removed = true;
	filename_index(name, ix->low, ix->high);
	return (disk_remove(ix->dir, name));
}

/* Every index file has a random seed, so the footer identifies the file. */
bool
index_is_overwritten(const struct index *ix)
{
	uint8_t footer[FOOTER_SIZE];
	ssize_t n =
	    disk_read(ix->fd, footer, sizeof(footer), ix->size - FOOTER_SIZE);

	return (n != -1 &&
	    (n != FOOTER_SIZE || bk_be32_get(footer + 24) != ix->seed));
}

bool
index_is_lost(const struct index *ix)
{
	char name[FILENAME_SIZE];

	filename_index(name, ix->low, ix->high);
	return (!ix->is_removed && presence_is_lost(ix->fd, ix->dir, name, 0));
}

int
index_restore(const struct index *ix)
{
	char name[FILENAME_SIZE];

	filename_index(name, ix->low, ix->high);
	return (presence_copy(ix->fd, ix->dir, name, ix->size));
}
