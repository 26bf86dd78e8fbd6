# hub-sub/print/output_hold.c
# A reader must outlive a read of several messages by 50 ms.
# test: t/system/hub-sub/early-exit.bats
# case: a read of several messages counts only after 50 ms, unless the window is fixed
# expect: in test file t/system/hub-sub/early-exit.bats
s/HOLD_TIME (50 /HOLD_TIME (0 /
