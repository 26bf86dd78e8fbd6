# hub-pub/publish.c
# hub-pub fails if a message is not stored.
# test: t/system/bk-bookied/channel.bats
# case: a hub enforces each peer's permissions and reloads them on SIGHUP
# expect: run --separate-stderr -77 hub-pub weather -m two
/^on_published/,/^}/s/if (status == BK_OK) {/if (true) {/
