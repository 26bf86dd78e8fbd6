/*
 * name_list.h - blocking calls that list names in the metadata store.
 *
 * The caller frees a list with name_list_free(), even after a failure.
 */
#ifndef LEDGER_NAME_LIST_H
#define LEDGER_NAME_LIST_H

#include "tool/connect/session.h"

/* List the names of all named logs, sorted. */
enum bk_status name_list_logs(struct bk_session *s, char ***list, size_t *n);

/* List the children of a node. Return BK_ENONODE if the node does not exist. */
enum bk_status name_list_children(struct bk_session *s, const char *path,
    char ***list, size_t *n);

void name_list_free(char **list, size_t n);

#endif
