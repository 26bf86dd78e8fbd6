package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.Collections;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Entries;

/** Tests writers that choose their own entry IDs and ledger IDs. */
public class AdvancedTest extends ClientTest {
    private static final int COUNT = 50;

    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void entriesCanBeAddedInReverseOrder() throws Exception {
        LedgerHandle writer = client.createLedgerAdv(3, 3, 2, DIGEST, PASSWORD);
        CountDownLatch left = new CountDownLatch(COUNT);
        AtomicInteger failed = new AtomicInteger();
        for (int i = COUNT - 1; i >= 0; i--) {
            writer.asyncAddEntry(i, Entries.entry(i), (rc, handle, entry, x) -> {
                failed.addAndGet(rc == 0 ? 0 : 1);
                left.countDown();
            }, null);
        }
        assertTrue(left.await(60, TimeUnit.SECONDS));
        assertEquals(0, failed.get());
        assertThrows(BKException.BKDuplicateEntryIdException.class,
            () -> writer.addEntry(3, Entries.entry(3)));
        writer.close();
        Entries.check(open(writer.getId()), 0, COUNT - 1);
    }

    /** Entries after a gap were never acknowledged, so recovery omits them. */
    @Test
    public void recoveryEndsBeforeAGap() throws Exception {
        LedgerHandle writer = client.createLedgerAdv(3, 3, 2, DIGEST, PASSWORD);
        for (int i = 0; i < 5; i++) {
            assertEquals(i, writer.addEntry(i, Entries.entry(i)));
        }
        writer.asyncAddEntry(6, Entries.entry(6), (rc, handle, entry, x) -> { },
            null);
        LedgerHandle recovered = open(writer.getId());
        assertEquals(4, recovered.getLastAddConfirmed());
        Entries.check(recovered, 0, 4);
    }

    @Test
    public void clientCanChooseLedgerIdsUpTo63Bits() throws Exception {
        // Each protocol uses its own IDs, because the ID of a deleted ledger cannot
        // be reused.
        int own = protocol.equals("v2") ? 0 : 1;
        for (long id : new long[] {9999999998L + own, 10000000000L + own,
            (1L << 40) + own, Long.MAX_VALUE - 1 + own}) {
            LedgerHandle writer = client.createLedgerAdv(id, 3, 3, 2, DIGEST,
                PASSWORD, Collections.emptyMap());
            assertEquals(id, writer.getId());
            assertEquals(0, writer.addEntry(0, Entries.entry(0)));
            assertThrows(BKException.BKLedgerExistException.class,
                () -> client.createLedgerAdv(id, 3, 3, 2, DIGEST, PASSWORD,
                    Collections.emptyMap()));
            LedgerHandle recovered = open(id);
            Entries.check(recovered, 0, 0);
            client.deleteLedger(id);
        }
    }
}
