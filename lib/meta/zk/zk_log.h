/*
 * zk_log.h - forward the log of ZooKeeper's C client to our log.
 *
 * The lines are logged only at debug level, because many of them give a wrong
 * cause, such as "Host is down" for a server that closed the connection.
 *
 * The timestamp, pid and source location are removed. Repeated lines are
 * rate-limited, because the client reports a dead server twenty times a second.
 */
#ifndef BK_ZK_LOG_H
#define BK_ZK_LOG_H

/* Forward one log line of the ZooKeeper client to this program's log. Pass this
 * function to zookeeper_init2(). */
void bk_zk_log(const char *line);
/* Set the ZooKeeper client's log level to match this program's. */
void bk_zk_log_level(void);

#endif
