# hub-relay/sharing/load.c
# Only retries that are within their topic's limit are read into memory.
# test: t/unit/hub/delivery/hub_order.c
# case: after the limit is lowered, later retries do not keep the oldest out of memory
# expect: the oldest job comes next
s/MIN(attachment_next(q->attachment) - 1, queue_last_place(q)) + 1/attachment_next(q->attachment)/
