/*
 * cookie.h - verifies that a bookie's directories belong to it.
 *
 * A cookie records the bookie's id, directories and cluster. The copy in the
 * metadata store must match DIR/current/VERSION in every directory. A bookie
 * without any cookie is new. Every other inconsistency is reported, and is repaired only
 * if the operator accepts the damage, because a directory that lost its cookie may also
 * have lost entries.
 */
#ifndef BOOKIE_COOKIE_H
#define BOOKIE_COOKIE_H

#include "base/status.h"

#include <stdbool.h>
#include <stddef.h>

struct bk_tree;

struct cookie_subject {
	const char *bookie_id;
	const char *const *journal_dirs;
	size_t njournal_dirs;
	const char *const *ledger_dirs;
	size_t nledger_dirs;
	const char *instance_id; /* The cluster's instance id, or NULL. */
	bool must_be_new;        /* Fail with BK_EEXIST if the bookie exists. */
	bool accepts_damage;     /* A directory may have lost its cookie. */
};

/* Validate the cookies, or create the directories and cookies of a new bookie.
 * If subject->accepts_damage is true, *lost may get a directory whose
 * cookie is missing there or in the metadata store; otherwise it is NULL. This
 * blocks. Return BK_OK, BK_ECONFIG for an inconsistency, or another error. Failures
 * are logged. */
enum bk_status cookie_check(const struct bk_tree *tree,
    const struct cookie_subject *subject, const char **lost);
/* Write the cookies again after cookie_check() has found one lost. The ledger
 * storage must first have recorded the loss, which the cookies would hide. */
enum bk_status cookie_restore(const struct bk_tree *tree,
    const struct cookie_subject *subject);

#endif
