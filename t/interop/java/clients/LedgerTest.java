package clients;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import harness.AddLoop;
import harness.Cluster;
import harness.Wait;
import java.util.Map;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.BKException.Code;
import org.junit.After;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Clients;
import peer.Entries;

/** Tests the ledger life cycle: write, read, open, fence, close and delete. */
public class LedgerTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    private BookKeeper another;

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    /** Connects a second client, which is closed after the test. */
    private BookKeeper secondClient() throws Exception {
        another = Clients.connect(CLUSTER, protocol);
        return another;
    }

    @After
    public void disconnectOther() {
        if (another != null) {
            Clients.closeLater(another);
        }
    }

    @Test
    public void closedLedgerReturnsAllEntries() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 99);
        writer.close();
        LedgerHandle reader = open(writer.getId());
        assertEquals(99, reader.getLastAddConfirmed());
        assertEquals(writer.getLength(), reader.getLength());
        Entries.check(reader, 0, 99);
        Entries.check(reader, 17, 17);
    }

    @Test
    public void stripedLedgerReturnsAllEntries() throws Exception {
        LedgerHandle writer = create(3, 2, 2);
        Entries.add(writer, 0, 20);
        writer.close();
        Entries.check(open(writer.getId()), 0, 20);
    }

    @Test
    public void customMetadataIsKept() throws Exception {
        LedgerHandle writer = client.createLedger(2, 2, 1, DIGEST, PASSWORD,
            Map.of("application", Entries.bytes("interop")));
        writer.close();
        assertArrayEquals(Entries.bytes("interop"),
            open(writer.getId()).getCustomMetadata().get("application"));
    }

    @Test
    public void openLedgerIsReadUpToTheConfirmedEntry() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 9);
        LedgerHandle reader = openNoRecovery(writer.getId());
        assertFalse(client.isClosed(writer.getId()));
        assertEquals(8, reader.getLastAddConfirmed());
        Entries.check(reader, 0, 8);
        assertThrows(BKException.BKReadException.class,
            () -> reader.readEntries(9, 9));
        Entries.check(reader.readUnconfirmedEntries(9, 9), 9, 9);
        Entries.add(writer, 10, 19);
        assertEquals(18, reader.readLastConfirmed());
        assertEquals(18, reader.tryReadLastConfirmed());
        assertArrayEquals(Entries.entry(18), reader.readLastEntry().getEntry());
        writer.close();
        assertTrue(client.isClosed(writer.getId()));
    }

    @Test
    public void emptyLedgerClosesAndOpens() throws Exception {
        LedgerHandle writer = create(3, 2, 2);
        LedgerHandle recovered = open(writer.getId());
        assertEquals(-1, recovered.getLastAddConfirmed());
        LedgerHandle closed = create(3, 2, 2);
        closed.close();
        assertEquals(-1, open(closed.getId()).getLastAddConfirmed());
    }

    @Test
    public void recoveryKeepsAllAcknowledgedEntries() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 49);
        LedgerHandle recovered = secondClient().openLedger(writer.getId(),
            DIGEST, PASSWORD);
        assertEquals(49, recovered.getLastAddConfirmed());
        assertTrue(client.isClosed(writer.getId()));
        Entries.check(recovered, 0, 49);
    }

    /** A second client recovers the ledger while 300 adds are outstanding. */
    @Test
    public void liveWriterIsFenced() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        AddLoop adds = new AddLoop(writer, Entries::entry).start(300);
        adds.await(1000);
        LedgerHandle recovered = secondClient().openLedger(writer.getId(),
            DIGEST, PASSWORD);
        Wait.until(60, "the writer is refused", () -> adds.firstError() != 0);
        adds.stop();
        assertEquals(Code.LedgerFencedException, adds.firstError());
        assertTrue(adds.acknowledged() + " acknowledged, closed at "
            + recovered.getLastAddConfirmed(),
            adds.acknowledged() <= recovered.getLastAddConfirmed());
        LedgerHandle reader = open(writer.getId());
        Entries.check(reader, 0, reader.getLastAddConfirmed());
    }

    @Test
    public void wrongPasswordIsRejectedWithoutFencingTheWriter() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 3);
        assertThrows(BKException.BKUnauthorizedAccessException.class,
            () -> client.openLedger(writer.getId(), DIGEST, Entries.bytes("guess")));
        Entries.add(writer, 4, 5);
        writer.close();
    }

    @Test
    public void deletedLedgerCannotBeOpened() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 3);
        writer.close();
        client.deleteLedger(writer.getId());
        assertThrows(BKException.BKNoSuchLedgerExistsOnMetadataServerException.class,
            () -> open(writer.getId()));
    }
}
