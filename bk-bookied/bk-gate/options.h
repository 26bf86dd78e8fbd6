/* options.h - the options of bk-gate. */
#ifndef GATE_OPTIONS_H
#define GATE_OPTIONS_H

#include "config/opt/common.h"
#include "daemon/start.h"
#include "meta/ledger/default_retention.h"

struct gate_options {
	struct bk_daemon_options run;
	int64_t max_connections;
	const char *servers;
	bool test;
};

/* The settings that the server's writers use, and the gate passes on. Each may be "" or 0. */
struct gate_defaults {
	struct bk_default_retention retention;
	uint32_t ensemble, write_quorum, ack_quorum;
};

/* Parse the command line and the settings, and exit after an error. */
void gate_options_parse(struct gate_options *o, int argc, char **argv);
/* Parse them again; see bk_reload_options(). */
int gate_options_reload(struct gate_options *o, struct bk_common *common);
/* Return the limit on connections, which also depends on that on descriptors. */
size_t gate_options_connections(const struct gate_options *o, bool is_embedded);
/* Return those settings. A change of the configuration file applies without a reload, as
 * it does for a local writer. If the file is invalid, the previous values stay. */
const struct gate_defaults *gate_options_defaults(void);

#endif
