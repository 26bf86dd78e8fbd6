# lib/daemon/conn/server_conn.c
# A peer with a key does not get the rights of its address.
# test: t/unit/hub/requests/peer_keys.c
# case: a hub grants each key the rights of its own line
# expect: the key of adder may not publish
s/bk_conn_peer_key(c->conn))/NULL)/
