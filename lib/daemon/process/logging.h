/*
 * logging.h - the destination and format of a daemon's log. Lines go to syslog
 * or standard error. On standard error they can start with the time, and they
 * have a "<N>" priority prefix if the systemd journal reads them.
 */
#ifndef BK_LOGGING_H
#define BK_LOGGING_H

#include "base/log/log.h"

struct bk_logging_config {
	bool quiet;  /* Log errors only. */
	int verbose; /* If positive, also log debug lines. */
	bool time;   /* Start each line with an ISO 8601 timestamp. */
	bool syslog;
};

void bk_logging_init(const struct bk_logging_config *config);
/* Return whether the descriptor is connected to the systemd journal. */
bool bk_logging_is_journal(int fd);
/* Log to syslog from now on. Use this when standard error is closed or is the
 * socket of a client. */
void bk_logging_to_syslog(void);
/* The callback that bk_logging_to_syslog() installs. It ignores `arg`. */
bk_log_fn bk_logging_write_syslog;

#endif
