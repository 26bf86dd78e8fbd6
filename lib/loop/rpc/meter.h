/*
 * meter.h - measures the rate of a transfer, and derives a budget of bytes in flight.
 *
 * The budget is what was transferred during the horizon, which is a second and two
 * round trips. It therefore doubles with each round trip until the link is full, and
 * then keeps the link's queue about as long as the horizon. Reads do not use all of the
 * budget, so it is larger while a long link has no queue.
 *
 * The speed serves to compare bookies, so it must outlast their idle periods. It comes from
 * samples, which count only the time with outstanding requests and do not decay.
 */
#ifndef BK_METER_H
#define BK_METER_H

#include <stddef.h>
#include <stdint.h>

/* The bytes transferred, and the nanoseconds with outstanding requests. */
struct bk_sample {
	uint64_t bytes;
	int64_t busy;
};

/* A zeroed struct is a meter that has seen no transfer. */
struct bk_meter {
	size_t requests; /* The outstanding requests. */
	int64_t latency; /* The round-trip time, which the owner sets. */
	/* The bytes transferred, and the nanoseconds with outstanding requests. Both
	 * decay exponentially, with the horizon as their time constant. */
	double bytes, busy;
	int64_t updated_at;
	double final_rate; /* The rate when the last request ended. */
	/* When the last response arrived, or the first request began. */
	int64_t answered_at;
	/* The incomplete sample, and its value when the meter was last idle. */
	struct bk_sample sample, sample_when_idle;
	/* The transfers that were too brief to be sampled. */
	struct bk_sample brief;
	/* The rate of the last complete sample, and when that ended, or 0. */
	double speed;
	int64_t speed_at;
	/* The owner sets these fields; see struct bk_flow. */
	size_t read_max;
	int64_t slow_disk_until;
	/* The owner sets this if the last response crossed a long link without a queue. */
	bool is_underused;
};

/* Count the beginning and the end of a request, and transferred bytes. */
void bk_meter_begin(struct bk_meter *m, int64_t now);
void bk_meter_end(struct bk_meter *m, int64_t now);
void bk_meter_add(struct bk_meter *m, uint64_t bytes, int64_t now);

size_t bk_meter_budget(struct bk_meter *m, int64_t now);
/* Return the part of the latest budget that does not come from transferred bytes. */
size_t bk_meter_allowance(const struct bk_meter *m);
/* Return the bytes per second while requests were outstanding. */
double bk_meter_rate(struct bk_meter *m, int64_t now);
/* Return the speed as struct bk_flow defines it, and set *measured_at. */
double bk_meter_speed(struct bk_meter *m, int64_t now, int64_t *measured_at);

#endif
