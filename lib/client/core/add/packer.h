/*
 * packer.h - encodes and compresses the batches of a client's add pipelines.
 *
 * All ledger writers of a client share one packer, so that an idle writer holds
 * no buffers. If the client has a `thread_loop`, large batches are compressed
 * on worker threads, which start with the first such batch. While all workers
 * are busy, the caller's thread compresses the batch itself, so the workers'
 * queues cannot grow without limit.
 */
#ifndef BK_PACKER_H
#define BK_PACKER_H

#include "client/core/client.h"
#include "client/core/encrypted_batch.h"
#include "loop/core/worker.h"
#include "wire/bookie/batch_cache.h"

/* One batch of entries that a struct bk_pack_job builds and encodes. */
struct bk_pack {
	struct bk_batch_builder builder;
	/* The encoded batch, from malloc(). It is NULL if the builder was empty
	 * or memory ran out. The job's owner may take it and store NULL. */
	uint8_t *batch;
	size_t len;
};

/* A set of batches that are filled and encoded together. */
struct bk_pack_job {
	struct bk_thread_job job; /* This must be the first member. */
	SLIST_ENTRY(bk_pack_job) link;
	struct bk_packer *packer;
	/* The worker thread that is encoding the job, or NULL. */
	struct bk_pack_worker *worker;
	void (*done)(void *arg);
	void *arg;
	bool compress;
	/* The entries of an encrypted ledger. The job encrypts them into the
	 * builders of `packs`, which must be empty. */
	struct bk_plain_batch plain;
	int npacks;
	struct bk_pack packs[];
};

/* Return the client's packer with a new reference, or NULL if out of memory. */
struct bk_packer *bk_packer_acquire(struct bk_client *c);
/* Drop a reference to the packer. The caller must free its own jobs first.
 * Accepts NULL. */
void bk_packer_release(struct bk_packer *p);
/* Take compressed payloads from `cache`, which must outlive the packer. */
void bk_packer_use_cache(struct bk_packer *p, struct bk_batch_cache *cache);

/* Return a job for building and encoding `npacks` batches, which start empty.
 * Return NULL if out of memory. */
struct bk_pack_job *bk_pack_job_new(struct bk_packer *p, int npacks);
/* Encode the job's batches. Return true if they were encoded during this call.
 * Return false if the job went to a worker thread; done() then runs later, from
 * the event loop. */
bool bk_pack_job_run(struct bk_pack_job *job, bool compress,
    void (*done)(void *arg), void *arg);
/* Free a job, which may be NULL or running. done() is not called afterwards. */
void bk_pack_job_free(struct bk_pack_job *job);

#endif
