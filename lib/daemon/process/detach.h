/* detach.h - the daemon's side of bk_local_spawn(). */
#ifndef BK_DETACH_H
#define BK_DETACH_H

/* Do nothing unless a client has spawned this process. Otherwise return in a new
 * process, which becomes the daemon. */
void bk_daemon_detach_local(void);
/* Return whether a client has spawned this daemon. */
bool bk_daemon_is_on_demand(void);

#endif
