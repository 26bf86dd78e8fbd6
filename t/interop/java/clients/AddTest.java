package clients;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Entries;

/** Tests adds with various sizes, digests and numbers of outstanding requests. */
public class AddTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    /**
     * The largest entry that a default client can read, with header and digest.
     * Its v3 read response fits in a 5 MiB frame for any ledger and entry ID.
     */
    private static final int MAX_ENTRY = 5 * 1024 * 1024 - 80;
    /** The largest entry that our bookies accept by default. */
    private static final int BOOKIE_LIMIT = 5253120 - 28;
    private static final int HEADER = 32;

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void thousandsOfOutstandingAddsAreAcknowledgedInOrder() throws Exception {
        final int count = 10000;
        LedgerHandle writer = create(3, 3, 2);
        CountDownLatch left = new CountDownLatch(count);
        AtomicInteger next = new AtomicInteger();
        AtomicInteger wrong = new AtomicInteger();
        for (int i = 0; i < count; i++) {
            writer.asyncAddEntry(Entries.entry(i), (rc, handle, entry, x) -> {
                if (rc != 0 || entry != next.getAndIncrement()) {
                    wrong.incrementAndGet();
                }
                left.countDown();
            }, null);
        }
        assertTrue(left.await(100, TimeUnit.SECONDS));
        assertEquals(0, wrong.get());
        writer.close();
        LedgerHandle reader = open(writer.getId());
        assertEquals(count - 1, reader.getLastAddConfirmed());
        for (int i = 0; i < count; i += 2000) {
            Entries.check(reader, i, i + 1999);
        }
    }

    @Test
    public void everyDigestWorksWithEmptyTextAndBinaryPasswords() throws Exception {
        List<byte[]> passwords = List.of(new byte[0], Entries.bytes("secret"),
            new byte[] {0, (byte) 0xff, 10, 0});
        for (DigestType digest : DigestType.values()) {
            for (byte[] password : passwords) {
                LedgerHandle writer = client.createLedger(3, 2, 2, digest, password);
                Entries.add(writer, 0, 9);
                Entries.check(client.openLedgerNoRecovery(writer.getId(), digest,
                    password), 0, 8);
                LedgerHandle recovered = client.openLedger(writer.getId(), digest,
                    password);
                assertEquals(9, recovered.getLastAddConfirmed());
                Entries.check(recovered, 0, 9);
            }
        }
    }

    @Test
    public void entriesFromEmptyToMaximumSizeAreReadUnchanged() throws Exception {
        int[] sizes = {0, 1, 7, 8, 9, 4095, 4096, 4097, 65535, 65536, 1 << 20,
            (1 << 22) + 1, MAX_ENTRY - HEADER - 4};
        LedgerHandle writer = create(3, 3, 3);
        for (int size : sizes) {
            writer.addEntry(Entries.ofSize(size));
        }
        writer.close();
        LedgerHandle reader = open(writer.getId());
        for (int i = 0; i < sizes.length; i++) {
            LedgerEntry entry = reader.readEntries(i, i).nextElement();
            assertArrayEquals(Entries.ofSize(sizes[i]), entry.getEntry());
        }
    }

    @Test
    public void maximumEntrySizeIsEnforcedForEveryDigest() throws Exception {
        for (DigestType digest : DigestType.values()) {
            int most = MAX_ENTRY - HEADER - sizeOf(digest);
            int tooMuch = BOOKIE_LIMIT + 1 - HEADER - sizeOf(digest);
            LedgerHandle writer = client.createLedger(3, 3, 2, digest, PASSWORD);
            assertEquals(0, writer.addEntry(Entries.ofSize(most)));
            assertThrows(BKException.class,
                () -> writer.addEntry(Entries.ofSize(tooMuch)));
            LedgerHandle reader = client.openLedger(writer.getId(), digest, PASSWORD);
            assertEquals(0, reader.getLastAddConfirmed());
            assertArrayEquals(Entries.ofSize(most),
                reader.readEntries(0, 0).nextElement().getEntry());
        }
    }

    private static int sizeOf(DigestType digest) {
        return switch (digest) {
            case MAC -> 20;
            case CRC32 -> 8;
            case CRC32C -> 4;
            case DUMMY -> 0;
        };
    }
}
