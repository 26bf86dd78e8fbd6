package old;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.Test;

/** Tests writers that choose their own entry IDs, which 4.3.2 does not support. */
public class LaterAdvancedTest extends OldTest {
    private static final int COUNT = 50;

    @Test
    public void entriesCanBeAddedInReverseOrder() throws Exception {
        LedgerHandle writer = client.createLedgerAdv(3, 3, 2, DIGEST, PASSWORD);
        CountDownLatch left = new CountDownLatch(COUNT);
        AtomicInteger failed = new AtomicInteger();
        for (int i = COUNT - 1; i >= 0; i--) {
            writer.asyncAddEntry(i, entry(i), (rc, handle, entry, x) -> {
                failed.addAndGet(rc == 0 ? 0 : 1);
                left.countDown();
            }, null);
        }
        assertTrue(left.await(60, TimeUnit.SECONDS));
        assertEquals(0, failed.get());
        writer.close();
        check(client.openLedger(writer.getId(), DIGEST, PASSWORD), 0, COUNT - 1);
    }
}
