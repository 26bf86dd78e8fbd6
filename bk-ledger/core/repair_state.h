/* repair_state.h - what is known of repair in the whole cluster. */
#ifndef LEDGER_REPAIR_STATE_H
#define LEDGER_REPAIR_STATE_H

#include "bk-ledger/core/call.h"

struct repair_state {
	bool off;
	int64_t until_ms;   /* wall clock; 0: no end, or on */
	char auditor[256];  /* "" nobody */
	int64_t delay_s;    /* -1: not set */
	int64_t checked_ms; /* -1: never */
};

/* BK_OK, or what the store said. */
enum bk_status repair_state_read(struct bk_session *s, struct repair_state *r);
/* Print it, and every marked ledger; the exit status. */
int repair_status(struct bk_session *s, bool json);
/* How many ledgers are marked. BK_OK, or what the store said. */
enum bk_status repair_marked(struct bk_session *s, size_t *n);
/* Switch repair on (0), or off for so many ns. */
int repair_switch(struct bk_session *s, int64_t off_for);

#endif
