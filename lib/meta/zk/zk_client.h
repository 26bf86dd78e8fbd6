/*
 * zk_client.h - include the header of ZooKeeper's C client. Packages and
 * Apache's configure script install it in a folder "zookeeper". Apache's CMake
 * build installs nothing, so CPPFLAGS names the folders of its source.
 */
#ifndef BK_ZK_CLIENT_H
#define BK_ZK_CLIENT_H

#ifdef __has_include
#if __has_include(<zookeeper.h>)
#include <zookeeper.h>
#endif
#endif
#ifndef ZOOKEEPER_H_
#include <zookeeper/zookeeper.h>
#endif

#endif
