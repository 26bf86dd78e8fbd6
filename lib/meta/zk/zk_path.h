/*
 * zk_path.h - translate paths to and from the form that ZooKeeper stores.
 *
 * ZooKeeper refuses characters above U+FFFF, which the metadata store allows.
 * Each of the four UTF-8 bytes of such a character is stored as "%XX". No name
 * below the ledgers root path contains "%", so the translation is reversible.
 */
#ifndef BK_ZK_PATH_H
#define BK_ZK_PATH_H

#include "meta/store/meta.h"

#define BK_ZK_PATH_SIZE (3 * BK_PATH_MAX + 1)

/* Escape the characters above U+FFFF in a valid path, for storage in ZooKeeper.
 * Write the result to `stored`, and return `stored`. */
const char *bk_zk_path_encode(const char *path, char stored[BK_ZK_PATH_SIZE]);
/* Undo the escaping of bk_zk_path_encode() in a path or node name, in place. */
void bk_zk_path_decode(char *text);

#endif
