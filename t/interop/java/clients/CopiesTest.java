package clients;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;

import harness.Bookie;
import harness.Cluster;
import harness.Wait;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.After;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;
import peer.Entries;

/** Apache's client reads ledgers that "bk-ledger replicate --copies" has raised. */
public class CopiesTest {
    private static final int LAST = 99;
    private static final byte[] PASSWORD = Entries.bytes("secret");

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    private final Cluster cluster = Cluster.initializedByUs();
    private BookKeeper client;

    @After
    public void end() {
        Clients.closeLater(client);
        cluster.end();
    }

    @Test
    public void aRunningReaderContinuesAndANewOneNeedsNoOriginalBookie() throws Exception {
        cluster.begin();
        cluster.ours().begin();
        Bookie original = cluster.bookies().get(0);
        original.await();
        client = Clients.connect(cluster, "v3");
        LedgerHandle writer = client.createLedger(1, 1, 1, DigestType.MAC, PASSWORD);
        Entries.add(writer, 0, LAST);
        LedgerHandle running = client.openLedgerNoRecovery(writer.getId(),
            DigestType.MAC, PASSWORD);
        writer.close();
        cluster.run(Entries.bytes("one\ntwo\n"), "bk-add", "-E", "1", "-W", "1", "-A", "1",
            "ours").ok();
        long ours = Long.parseLong(cluster.run(null, "bk-ledger", "list", "-o", "%l",
            "ours").ok().text().trim());

        cluster.ours().begin();
        cluster.ours().begin();
        cluster.bookies().forEach(Bookie::await);
        cluster.run(null, "bk-ledger", "replicate", "--copies", "3").ok();
        Wait.until(60, "the running reader has the new metadata",
            () -> running.getLedgerMetadata().getWriteQuorumSize() == 3);
        Entries.check(running, 0, LAST);

        original.kill();
        cluster.unregister(original.id());
        LedgerHandle reader = client.openLedger(writer.getId(), DigestType.MAC, PASSWORD);
        assertEquals(3, reader.getLedgerMetadata().getEnsembleSize());
        Entries.check(reader, 0, LAST);
        reader = client.openLedger(ours, DigestType.CRC32C, new byte[0]);
        assertArrayEquals(Entries.bytes("two"),
            reader.readEntries(1, 1).nextElement().getEntry());
    }
}
