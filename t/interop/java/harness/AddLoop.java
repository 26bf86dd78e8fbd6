package harness;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import org.apache.bookkeeper.client.LedgerHandle;

/**
 * Adds entries continuously, with a fixed number outstanding, until stop() is
 * called or an add fails. Each add is submitted from the callback of an earlier
 * one. If another thread submitted it during an ensemble change, the Java client
 * could keep the old ensemble, send nothing to the new bookie and never complete
 * the add.
 */
public final class AddLoop {
    private final LedgerHandle writer;
    private final LongFunction<byte[]> entries;
    private final AtomicLong submitted = new AtomicLong();
    private final AtomicLong completed = new AtomicLong();
    private final AtomicLong acknowledged = new AtomicLong(-1);
    private final AtomicInteger firstError = new AtomicInteger();
    private volatile boolean isStopped;
    private int nextBatch; // Number of adds that the next callback submits.

    public AddLoop(LedgerHandle writer, LongFunction<byte[]> entries) {
        this.writer = writer;
        this.entries = entries;
    }

    /** Submits one add, whose callback submits the outstanding adds. */
    public AddLoop start(int outstanding) {
        nextBatch = outstanding;
        add();
        return this;
    }

    private void add() {
        byte[] entry = entries.apply(submitted.getAndIncrement());
        writer.asyncAddEntry(entry, (rc, handle, id, x) -> done(rc, id), null);
    }

    private void done(int rc, long id) {
        if (rc == 0) {
            acknowledged.accumulateAndGet(id, Math::max);
        } else {
            firstError.compareAndSet(0, rc);
        }
        for (; nextBatch > 0 && !isStopped && firstError.get() == 0; nextBatch--) {
            add();
        }
        nextBatch = 1;
        completed.incrementAndGet();
    }

    /** The last entry that was acknowledged, or -1. */
    public long acknowledged() {
        return acknowledged.get();
    }

    /** The code of the first add that failed, or 0. */
    public int firstError() {
        return firstError.get();
    }

    /** Waits until count entries are acknowledged or an add fails. */
    public void await(long count) {
        Wait.until(90, count + " adds", () -> acknowledged.get() >= count - 1
            || firstError.get() != 0);
    }

    /** Stops, waits for outstanding adds, and returns the number submitted. */
    public long stop() {
        isStopped = true;
        Wait.until(90, "all adds complete", () -> completed.get() == submitted.get());
        return submitted.get();
    }
}
