package old;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;
import static org.junit.Assert.assertTrue;

import harness.AddLoop;
import harness.Bookie;
import java.util.Random;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.Test;

/** Tests the ledger life cycle with an old Java client. */
public class OldClientTest extends OldTest {
    @Test
    public void entriesAreReadWithEveryDigestAndPassword() throws Exception {
        for (DigestType digest : DigestType.values()) {
            for (byte[] password : new byte[][] {new byte[0], PASSWORD}) {
                LedgerHandle writer = client.createLedger(3, 2, 2, digest, password);
                add(writer, 0, 29);
                writer.close();
                LedgerHandle reader = client.openLedger(writer.getId(), digest,
                    password);
                assertEquals(29, reader.getLastAddConfirmed());
                check(reader, 0, 29);
            }
        }
    }

    @Test
    public void openLedgerIsFollowedAndRecovered() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        add(writer, 0, 9);
        LedgerHandle follower = client.openLedgerNoRecovery(writer.getId(),
            DIGEST, PASSWORD);
        check(follower, 0, 8);
        add(writer, 10, 19);
        assertEquals(18, follower.readLastConfirmed());
        assertEquals(18, follower.tryReadLastConfirmed());
        LedgerHandle recovered = client.openLedger(writer.getId(), DIGEST, PASSWORD);
        assertEquals(19, recovered.getLastAddConfirmed());
        check(recovered, 0, 19);
        assertThrows(BKException.BKLedgerFencedException.class,
            () -> writer.addEntry(entry(20)));
        assertTrue(client.isClosed(writer.getId()));
        assertThrows(BKException.BKUnauthorizedAccessException.class,
            () -> client.openLedger(writer.getId(), DIGEST, new byte[] {1}));
        client.deleteLedger(writer.getId());
        assertThrows(BKException.class,
            () -> client.openLedger(writer.getId(), DIGEST, PASSWORD));
    }

    @Test
    public void entriesFromEmptyToMaximumSizeAreReadUnchanged() throws Exception {
        int[] sizes = {0, 1, 4096, 65537, 1 << 20, frame() - 80 - 32 - 8};
        LedgerHandle writer = create(3, 3, 3);
        for (int size : sizes) {
            writer.addEntry(ofSize(size));
        }
        writer.close();
        LedgerHandle reader = client.openLedger(writer.getId(), DIGEST, PASSWORD);
        for (int i = 0; i < sizes.length; i++) {
            assertArrayEquals(ofSize(sizes[i]),
                reader.readEntries(i, i).nextElement().getEntry());
        }
    }

    /** Kills a bookie in the course of several thousand adds. */
    @Test
    public void killedBookieIsReplaced() throws Exception {
        LedgerHandle writer = create(4, 3, 3);
        Bookie victim = CLUSTER.bookies().get(0);
        AddLoop adds = new AddLoop(writer, OldClientTest::entry).start(200);
        adds.await(1000);
        victim.kill();
        adds.await(adds.acknowledged() + 2000);
        int count = (int) adds.stop();
        assertEquals(0, adds.firstError());
        writer.close();
        LedgerHandle reader = client.openLedger(writer.getId(), DIGEST, PASSWORD);
        assertEquals(count - 1, reader.getLastAddConfirmed());
        check(reader, 0, count - 1);
        victim.start();
    }

    /** Returns the size of the largest frame that this client version accepts. */
    private static int frame() {
        return protocols().contains("v2") ? 5 * 1024 * 1024 : 2 * 1024 * 1024;
    }

    private static byte[] ofSize(int size) {
        byte[] body = new byte[size];
        new Random(size).nextBytes(body);
        return body;
    }
}
