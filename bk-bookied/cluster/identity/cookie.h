/*
 * cookie.h - verifies that a bookie's directories belong to it.
 *
 * A cookie records the bookie's id, directories and cluster. The copy in the
 * metadata store and DIR/current/VERSION in every directory must agree on the id,
 * the cluster and the number of data directories; for the paths, see layout.h. A bookie
 * without any cookie is new. Every other inconsistency is reported, and is repaired only
 * if the operator accepts the damage, because a directory that lost its cookie may also
 * have lost entries.
 */
#ifndef BOOKIE_COOKIE_H
#define BOOKIE_COOKIE_H

#include "base/status.h"

struct bk_tree;
struct paths;

struct cookie_subject {
	const char *bookie_id;
	const struct paths *paths;
	const char *instance_id; /* The cluster's instance id, or NULL. */
	bool must_be_new;        /* Fail with BK_EEXIST if the bookie exists. */
	bool accepts_damage;     /* A directory may have lost its cookie. */
};

struct cookie_findings {
	/* If the subject accepts damage, a directory whose cookie is missing there
	 * or in the metadata store. Otherwise NULL. */
	const char *lost_dir;
	bool has_old_paths; /* A cookie has other paths than the subject. */
};

/* Validate the cookies, or create the directories and cookies of a new bookie.
 * This blocks. Return BK_OK, BK_ECONFIG for an inconsistency, or another error.
 * Failures are logged. */
enum bk_status cookie_check(const struct bk_tree *tree,
    const struct cookie_subject *subject, struct cookie_findings *found);
/* Write the cookies again after cookie_check() has found one lost. The ledger
 * storage must first have recorded the loss, which the cookies would hide. */
enum bk_status cookie_restore(const struct bk_tree *tree,
    const struct cookie_subject *subject);
/* Record the subject's paths in all cookies, after the directories have
 * moved. The bookie must have locked its id, so that a second bookie on a copy of
 * the directories cannot record its own paths. A failure is only logged, and
 * the next start tries again. */
void cookie_update_paths(const struct bk_tree *tree,
    const struct cookie_subject *subject);

#endif
