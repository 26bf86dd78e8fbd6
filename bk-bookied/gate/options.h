/* options.h - the options of bk-gate. */
#ifndef GATE_OPTIONS_H
#define GATE_OPTIONS_H

#include "config/opt/common.h"
#include "daemon/start.h"

struct gate_options {
	struct bk_daemon_options run;
	int64_t max_connections;
	bool test;
};

/* The settings keep-time and keep-size of the server's writers, or "". */
struct gate_retention {
	char time[64], size[64];
};

/* Parse the command line and the settings, and exit after an error. */
void gate_options_parse(struct gate_options *o, int argc, char **argv);
/* Parse them again; see bk_reload_options(). */
int gate_options_reload(struct gate_options *o, struct bk_common *common);
/* Return the limit on connections, which also depends on that on descriptors. */
size_t gate_options_connections(const struct gate_options *o);
/* Return those settings. A change of the configuration file applies without a reload, as
 * it does for a local writer. If the file is invalid, the previous values stay. */
const struct gate_retention *gate_options_retention(void);

#endif
