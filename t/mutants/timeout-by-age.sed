# lib/loop/rpc/timeout.c slow
# A request does not time out while its connection makes progress.
# expect: (healthy) fails
# seed: 14
s/now - MAX(call->progress_at, p->input_at)/now - call->progress_at/
s/call->progress_at = MAX(call->progress_at, progress_at);/(void)progress_at;/
