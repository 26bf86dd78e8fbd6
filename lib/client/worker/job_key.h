/* job_key.h - the text by which an application recognizes a job that it has done before. */
#ifndef BK_JOB_KEY_H
#define BK_JOB_KEY_H

#include "wire/hedwig/hedwig.h"

/* Append the key of a message of `topic`. It is printable ASCII, and stays the same when the
 * job is requeued or becomes a dead letter. Return 0, or -1 when out of memory. */
int bk_job_key(struct bk_bytes topic, const struct bk_hub_message *m,
    struct bk_buf *out);

#endif
