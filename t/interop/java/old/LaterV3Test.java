package old;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertTrue;

import harness.Wait;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.DigestType;
import org.apache.bookkeeper.client.api.LastConfirmedAndEntry;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.junit.Test;
import org.junit.runners.Parameterized.Parameters;

/** Tests the protocol v3 features that were added between 4.3.2 and 4.8.2. */
public class LaterV3Test extends OldTest {
    @Parameters(name = "{0}")
    public static List<String> protocols() {
        return List.of("v3");
    }

    @Override
    protected int lacInterval() {
        return 50;
    }

    /** The poll timeout exceeds the test timeout, so only a wake-up can pass. */
    @Test
    public void explicitLacIsReadAndWakesALongPoll() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        add(writer, 0, 1);
        LedgerHandle reader = client.openLedgerNoRecovery(writer.getId(), DIGEST,
            PASSWORD);
        try (LastConfirmedAndEntry got = reader.readLastAddConfirmedAndEntryAsync(
                1, 600000, false).get(60, TimeUnit.SECONDS)) {
            assertEquals(1, got.getEntry().getEntryId());
        }
        Wait.until(60, "the last entry is confirmed",
            () -> reader.readExplicitLastConfirmed() == 1);
        writer.close();
    }

    @Test
    public void waitingReaderIsWokenByAnAdd() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        add(writer, 0, 0);
        LedgerHandle reader = client.openLedgerNoRecovery(writer.getId(), DIGEST,
            PASSWORD);
        CompletableFuture<LastConfirmedAndEntry> waiting =
            reader.readLastAddConfirmedAndEntryAsync(5, 600000, true);
        add(writer, 1, 4);
        assertFalse(waiting.isDone());
        add(writer, 5, 6);
        try (LastConfirmedAndEntry got = waiting.get(60, TimeUnit.SECONDS)) {
            assertTrue(got.getLastAddConfirmed() >= 5);
        }
        writer.close();
    }

    @Test
    public void forceConfirmsDeferredEntries() throws Exception {
        WriteHandle writer = client.newCreateLedgerOp().withEnsembleSize(3)
            .withWriteQuorumSize(3).withAckQuorumSize(2)
            .withDigestType(DigestType.CRC32).withPassword(PASSWORD)
            .withWriteFlags(WriteFlag.DEFERRED_SYNC).execute()
            .get(60, TimeUnit.SECONDS);
        for (int i = 0; i < 20; i++) {
            writer.append(entry(i));
        }
        assertEquals(-1, writer.getLastAddConfirmed());
        writer.force().get(60, TimeUnit.SECONDS);
        assertEquals(19, writer.getLastAddConfirmed());
        writer.close();
        check(client.openLedger(writer.getId(), DIGEST, PASSWORD), 0, 19);
    }

    @Test
    public void everyBookieReportsItsDiskSpace() throws Exception {
        assertEquals(5, client.getBookieInfo().size());
    }
}
