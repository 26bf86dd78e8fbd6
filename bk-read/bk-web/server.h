/* server.h - serves the page and its queries over HTTP. */
#ifndef WEB_SERVER_H
#define WEB_SERVER_H

#include "bk-read/bk-web/access.h"

/* Serve until SIGTERM or SIGINT, and return an exit status. `own` is bk-web's table of
 * options, and `address` is as for access_open(). */
int server_run(const char *address, size_t max_searches,
    const struct bk_opt *own);

#endif
