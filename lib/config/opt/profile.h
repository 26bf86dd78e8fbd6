/*
 * profile.h - the settings in effect for the calling thread, and everything that
 * was loaded for them.
 *
 * All threads of a program share one profile, whose values are in bk_common.
 * Each connection of libbk has a profile of its own.
 */
#ifndef BK_PROFILE_H
#define BK_PROFILE_H

#include "config/opt/common.h"

#include <sys/stat.h>

/* The key file, the peers file and three TLS files. */
#define BK_TRUST_FILES 5

struct bk_profile {
	struct bk_common *common;
	const struct bk_config_entry *entries; /* See config_table.h. */
	/* See trust_config.h. Each stamp is the status of a file when it was
	 * last read. */
	struct bk_trust *trust;
	struct stat trust_stamps[BK_TRUST_FILES];
	struct bk_profile_block *blocks; /* The memory of the values. */
	bool lacks_memory;               /* An allocation has failed. */
};

struct bk_profile *bk_profile(void);
/* Make `p` the profile of the calling thread. */
void bk_profile_use(struct bk_profile *p);
/* Free what has been loaded into a profile. */
void bk_profile_fini(struct bk_profile *p);

#endif
