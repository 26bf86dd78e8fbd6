# lib/client/worker/dead_letter.c
# A job is not acknowledged while its dead letter is in transit.
# test: t/unit/client/hub/hub_dead_letter.c
# case: a job is finished only after its dead letter is stored
# expect: the job is not finished yet
s/^\t\tr = bk_hub_publish(d->hub, topic, body, all, move);/\t\tr = bk_hub_publish(d->hub, topic, body, all, move), d->ops->done(move->job);/
