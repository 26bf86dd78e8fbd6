# hub-relay/shard/state/positions.c
# A flush of acknowledgements writes the consume positions to the shard's log.
# test: t/unit/hub/requests/hub_durable.c
# case: the acknowledgements before a flush survive a crash
# expect: delivery continues after them
/^positions_serve_flush/,/^}/{/positions_flush(s);/d}
