# hub-relay/ownership/acquire.c mixed
# A hub reads the store's clock when it releases a shard, so that no pause is prolonged.
# expect: is overdue at
# seed: 77
/store_clock_hand_over(/d
