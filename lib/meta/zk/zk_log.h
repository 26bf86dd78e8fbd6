/*
 * zk_log.h - forward the log of ZooKeeper's C client to our log.
 *
 * The timestamp, pid and source location are removed. Repeated lines are
 * rate-limited, because the client reports a dead server twenty times a second.
 */
#ifndef BK_ZK_LOG_H
#define BK_ZK_LOG_H

/* A log_callback_fn for zookeeper_init2(). */
void bk_zk_log(const char *line);
/* Set the client's log level to match ours. */
void bk_zk_log_level(void);

#endif
