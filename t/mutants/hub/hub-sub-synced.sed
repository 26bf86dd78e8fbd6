# hub-sub/print/output_ack.c
# A message that is written to a file is acknowledged only after the file is synced.
# test: t/system/hub-sub/unacknowledged.bats
# case: a message is not acknowledged unless it is synced, read or processed
# expect: ASAN_OPTIONS=${ASAN_OPTIONS:-}:detect_leaks=0 run -74 sh -c 'strace -f -qq -o trace \
s/o->ack == ACK_SYNC && bk_async/false \&\& bk_async/
