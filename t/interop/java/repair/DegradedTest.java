package repair;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie;
import harness.JavaBookie.Storage;
import harness.LiveWriter;
import harness.Processes;
import harness.Wait;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.After;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;

/** Apache's programs handle the ledgers that we create while a bookie is down. */
public class DegradedTest {
    private static final String[] LINES = {"one", "two", "three"};

    @Rule
    public final Timeout limit = Timeout.seconds(300);

    private final Cluster cluster = Cluster.initializedByJava();
    private BookKeeper client;
    private Processes.Child autorecovery;

    @After
    public void end() {
        if (autorecovery != null) {
            autorecovery.kill();
        }
        Clients.closeLater(client);
        cluster.end();
    }

    @Test
    public void apacheReadsRecoversAndRepairsThem() throws Exception {
        cluster.begin();
        cluster.ours().begin();
        Bookie absent = cluster.ours();
        absent.begin();
        JavaBookie java = cluster.java(Storage.SORTED, Autorecovery.settings());
        java.begin();
        cluster.bookies().forEach(Bookie::await);
        absent.stop();
        cluster.awaitUnregistered(absent.id());
        client = Clients.connect(cluster, "v3");

        long closed = write("closed", true);
        long abandoned = write("abandoned", false);
        assertEquals(closed + "\n" + abandoned + "\n", ledgersOn(absent));
        check(closed);
        // Apache's recovery fails if it can find no spare for a bookie that is down.
        cluster.ours().start();
        check(abandoned);

        autorecovery = Autorecovery.start(cluster, java);
        Wait.until(90, "no ledger is on " + absent,
            () -> ledgersOn(absent).isEmpty());
        cluster.run(null, "bk-ledger", "check", "--deep").ok();
        check(closed);
        check(abandoned);
    }

    /** Writes a named log with default settings, and returns its ledger. */
    private long write(String name, boolean close) throws Exception {
        try (LiveWriter writer = new LiveWriter(cluster, name)) {
            writer.send(LINES);
            writer.awaitAcknowledged(LINES.length);
            if (close) {
                assertEquals(0, writer.process().stop());
            } else {
                writer.process().kill();
            }
        }
        return Long.parseLong(cluster.run(null, "bk-ledger", "list", name, "-o",
            "%l").ok().text().trim());
    }

    private String ledgersOn(Bookie bookie) throws Exception {
        return cluster.run(null, "bk-ledger", "list", "--bookie", bookie.id(),
            "-o", "%l\\n").ok().text();
    }

    /** Reads the ledger with Apache's client, which recovers it if it is open. */
    private void check(long id) throws Exception {
        LedgerHandle reader = client.openLedger(id, DigestType.CRC32C, new byte[0]);
        assertEquals(LINES.length - 1, reader.getLastAddConfirmed());
        for (int i = 0; i < LINES.length; i++) {
            assertArrayEquals(LINES[i].getBytes(),
                reader.readEntries(i, i).nextElement().getEntry());
        }
        reader.close();
    }
}
