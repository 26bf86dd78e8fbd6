# hub-relay/shard/state/clock.c hubs
# A new owner of a shard does not count a jump of the clock towards the delays of messages.
# expect: arrives early
# seed: 14
s/now_ms - MAX(age_ms, measured_age(s, date_ms, now_ms))/date_ms + 0 * age_ms/
