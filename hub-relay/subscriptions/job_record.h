/* job_record.h - the encoding of a job list's changes; see bk-disk(5). */
#ifndef HUB_JOB_RECORD_H
#define HUB_JOB_RECORD_H

#include "hub-relay/subscriptions/jobs.h"

/* The fields that precede the jobs in a record. */
struct job_record_head {
	uint32_t topic;
	uint64_t frontier; /* 0 if a later record completes this one */
};

/* The put functions append to `out`. */
void job_record_put_head(const struct job_record_head *head,
    struct bk_buf *out);
void job_record_put(const struct job *j, int64_t now_ms, struct bk_buf *out);
/* Return BK_OK, BK_EBADMETA, or BK_ENEWER for an unknown version. */
enum bk_status job_record_get_head(struct bk_cursor *c,
    struct job_record_head *head);
/* Decode one job, and return false if it is malformed. Its `delay_ms` is the time that it
 * still had to wait when it was encoded, or 0 if that is unknown. */
bool job_record_get(struct bk_cursor *c, struct job *j);

/* In place of a job, a record may have a range of skipped ids. An empty range, such as
 * this one, cancels all earlier ones. */
#define JOB_RECORD_REWIND \
	((struct bk_id_range){BK_ID_SET_MAX, BK_ID_SET_MAX - 1})
void job_record_put_skipped(struct bk_id_range ids, struct bk_buf *out);
/* If such a range is next, decode it and return true. */
bool job_record_get_skipped(struct bk_cursor *c, struct bk_id_range *ids);

#endif
