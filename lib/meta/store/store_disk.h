/* store_disk.h - measures the disk that holds an embedded metadata store. */
#ifndef BK_STORE_DISK_H
#define BK_STORE_DISK_H

#include <stdint.h>

/* Both numbers are in bytes, and omit the space that is reserved for root. */
struct bk_store_disk {
	uint64_t free;
	uint64_t size; /* 0 if nothing is known. */
};

struct bk_store_disk bk_store_disk_measure(const char *dir);
bool bk_store_disk_is_nearly_full(struct bk_store_disk disk);

#endif
