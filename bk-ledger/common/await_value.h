/*
 * await_value.h - callbacks for bk_await() that keep the number or the text
 * that an asynchronous call returns.
 */
#ifndef BK_LEDGER_AWAIT_VALUE_H
#define BK_LEDGER_AWAIT_VALUE_H

#include "tool/connect/await.h"

/* The argument of await_number() and await_text(). Initialize it to zero. */
struct value_await {
	struct bk_await wait;
	int64_t number; /* -1 if the call failed. */
	/* The text result, truncated to fit. It is left unchanged if the call
	 * returns no text. */
	char text[256];
};

void await_number(void *arg, enum bk_status status, int64_t number);
void await_text(void *arg, enum bk_status status, const char *text);

#endif
