package clients;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LastConfirmedAndEntry;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Clients;
import peer.Entries;

/** Tests readers that follow a writer with long polls. */
public class TailTest extends V3Test {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void pollForAConfirmedEntryReturnsThatEntry() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 9);
        LedgerHandle reader = openNoRecovery(writer.getId());
        assertEquals("entry 4", 4, next(reader, 4, 60000, false));
        writer.close();
    }

    /** The poll timeout exceeds the test timeout, so only a wake-up can pass. */
    @Test
    public void waitingReaderIsWokenByAnAdd() throws Exception {
        for (boolean parallel : new boolean[] {false, true}) {
            LedgerHandle writer = create(3, 3, 2);
            Entries.add(writer, 0, 1);
            LedgerHandle reader = openNoRecovery(writer.getId());
            CompletableFuture<LastConfirmedAndEntry> waiting =
                reader.readLastAddConfirmedAndEntryAsync(1, 600000, parallel);
            // A round trip on the same connection ensures that the bookie has
            // received the poll.
            reader.tryReadLastConfirmed();
            assertFalse(waiting.isDone());
            Entries.add(writer, 2, 2);
            try (LastConfirmedAndEntry got = waiting.get(60, TimeUnit.SECONDS)) {
                assertEquals(1, got.getLastAddConfirmed());
                assertTrue(got.hasEntry());
                assertArrayEquals(Entries.entry(1), got.getEntry().getEntryBytes());
            }
            writer.close();
        }
    }

    @Test
    public void pollTimesOutWithoutAnEntry() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 1);
        LedgerHandle reader = openNoRecovery(writer.getId());
        long began = System.nanoTime();
        assertEquals(-1, next(reader, 1, 300, false));
        assertTrue(System.nanoTime() - began >= 290_000_000L);
        writer.close();
    }

    @Test
    public void waitingReaderIsWokenByAnExplicitLac() throws Exception {
        BookKeeper lacClient = Clients.connect(CLUSTER, protocol,
            settings -> settings.setExplictLacInterval(50));
        try {
            LedgerHandle writer = lacClient.createLedger(3, 3, 2, DIGEST, PASSWORD);
            Entries.add(writer, 0, 1);
            LedgerHandle reader = openNoRecovery(writer.getId());
            assertEquals(1, next(reader, 1, 600000, false));
            writer.close();
        } finally {
            Clients.closeLater(lacClient);
        }
    }

    @Test
    public void pollingReaderReceivesEntriesInOrderDuringWrites() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 0);
        LedgerHandle reader = openNoRecovery(writer.getId());
        CompletableFuture<Void> writing = CompletableFuture.runAsync(() -> {
            try {
                Entries.add(writer, 1, 499);
                writer.close();
            } catch (Exception e) {
                throw new AssertionError(e);
            }
        });
        long wanted = 0;
        while (wanted < 499) {
            long got = next(reader, wanted, 1000, true);
            if (got >= 0) {
                assertEquals(wanted, got);
                wanted++;
            } else if (reader.isClosed()) {
                break;
            }
        }
        writing.get(60, TimeUnit.SECONDS);
        Entries.check(open(writer.getId()), 0, 499);
        assertTrue(wanted + " entries were read by long poll", wanted > 0);
    }

    /** Long-polls, checks the payload, and returns the entry ID or -1 for none. */
    private static long next(LedgerHandle reader, long entry, long millis,
            boolean parallel) throws Exception {
        try (LastConfirmedAndEntry got = reader.readLastAddConfirmedAndEntryAsync(
                entry, millis, parallel).get(90, TimeUnit.SECONDS)) {
            if (!got.hasEntry()) {
                return -1;
            }
            long id = got.getEntry().getEntryId();
            assertArrayEquals(Entries.entry(id), got.getEntry().getEntryBytes());
            return id;
        }
    }
}
