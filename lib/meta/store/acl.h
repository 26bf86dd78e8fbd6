/*
 * acl.h - ZooKeeper's access control lists (ACLs).
 *
 * An ACL is an array of struct bk_acl_entry, and is passed as bytes. A node
 * inherits the ACL of its parent, so the credentials of the program that
 * creates it never decide who can use it.
 *
 * On an ephemeral node, only the creator has the right to change the ACL. That
 * right thus shows which credentials a running program has.
 */
#ifndef BK_ACL_H
#define BK_ACL_H

#include "base/buf.h"

/* Rights, with ZooKeeper's values. */
#define BK_ACL_READ 1
#define BK_ACL_ADMIN 16 /* the right to change the ACL */
#define BK_ACL_ALL 31

/* The strings are padded with NUL, so entries can be compared as bytes. */
struct bk_acl_entry {
	uint8_t rights;
	/* "world" means everybody, and "digest" a user and password. In a
	 * request, "auth" stands for all identities of the session. */
	char scheme[31];
	char id[480];
};

#define BK_ACL_EACH(e, acl) \
	for (const struct bk_acl_entry *(e) = bk_acl_next(acl, NULL); \
	     (e) != NULL; (e) = bk_acl_next(acl, e))
/* Return the entry after `e`, the first one if `e` is NULL, or NULL at the
 * end. */
const struct bk_acl_entry *bk_acl_next(struct bk_bytes acl,
    const struct bk_acl_entry *e);

/* Append an entry unless `rights` is 0. Return 0, or -1 if a string is too long
 * or memory runs out. */
int bk_acl_add(struct bk_buf *acl, int rights, const char *scheme,
    const char *id);

bool bk_acl_has_scheme(const struct bk_acl_entry *e, const char *scheme);
/* Return whether the ACL gives everybody at least one of `rights`. */
bool bk_acl_is_public(struct bk_bytes acl, int rights);
/* Return whether the ACL lets everybody change the node or its children. */
bool bk_acl_is_open(struct bk_bytes acl);
/* Return whether ZooKeeper has hidden the password hashes in the ACL. It does
 * so if the session that read the ACL may not change it. */
bool bk_acl_is_masked(struct bk_bytes acl);
/* Return whether two ACLs have the same entries, in any order. */
bool bk_acl_equal(struct bk_bytes a, struct bk_bytes b);

/* Append to `out` the entries that a node inherits from the ACL `parent`. The
 * creator's entry of an ephemeral node is not among them. Return 0, or -1 when
 * out of memory. */
int bk_acl_inherit(struct bk_buf *out, struct bk_bytes parent, bool ephemeral);

#endif
