# lib/client/hub/receive/hub_connection.c
# A program with its own TLS option sends nothing to a hub unencrypted.
# test: t/system/bk-bookied/guards.bats
# case: a program's own TLS option forbids plaintext to a hub, and a shared one warns
# expect: expected exit code 77
s/link->hub->plaintext == BK_HUB_PLAINTEXT_REFUSE/false/
