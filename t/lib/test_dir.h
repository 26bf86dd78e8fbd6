/*
 * test_dir.h - a temporary directory for one test. test_dir_remove() deletes it
 * with all its contents.
 */
#ifndef T_TEST_DIR_H
#define T_TEST_DIR_H

#include <stddef.h>

/* Create a directory under $TMPDIR and store its path. Exits on failure. */
void test_dir_make(char *path, size_t size);
void test_dir_remove(const char *path);

#endif
