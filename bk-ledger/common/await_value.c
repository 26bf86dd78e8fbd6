/*
 * await_value.c - callbacks that store the number or text that an asynchronous
 * call returns.
 */
#include "bk-ledger/common/await_value.h"

#include <stdio.h>

void
await_number(void *arg, enum bk_status status, int64_t number)
{
	struct value_await *w = arg;

	w->number = status == BK_OK ? number : -1;
	bk_await_done(&w->wait, status);
}

void
await_text(void *arg, enum bk_status status, const char *text)
{
	struct value_await *w = arg;

	if (text != NULL)
		(void)snprintf(w->text, sizeof(w->text), "%s", text);
	bk_await_done(&w->wait, status);
}
