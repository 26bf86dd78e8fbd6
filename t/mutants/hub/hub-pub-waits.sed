# hub-pub/publish.c
# hub-pub exits only after the hub has confirmed all messages.
# test: t/system/hub-pub/pub.bats
# case: each line becomes one message, byte for byte
# expect: printf 'one\n\ntwo\r\n\xff\0x\nlast' | hub-pub t
s/if (p->npending == 0) {/if (true) {/
