# lib/client/clock/timeline.c life
# The clock's history keeps eight jumps, and merges the oldest into the next.
# expect: exceeds its age limit
# seed: 32
s/t->n > BK_SPANS_MAX/t->n > 8/
s/least = DBL_MAX/least = -DBL_MAX/
