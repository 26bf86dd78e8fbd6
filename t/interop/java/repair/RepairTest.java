package repair;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie;
import harness.JavaBookie.Storage;
import harness.LiveWriter;
import harness.Processes;
import harness.Programs;
import harness.Wait;
import java.util.ArrayList;
import java.util.List;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.zookeeper.KeeperException;
import org.junit.After;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import peer.Clients;

/** Apache's autorecovery and bk-ledger both restore a lost bookie's replicas. */
public class RepairTest {
    private static final int ENTRIES = 200;
    private static final byte[] PASSWORD = new byte[0];

    @Rule
    public final Timeout limit = Timeout.seconds(450);

    private final Cluster cluster = Cluster.initializedByJava();
    private final List<Long> ledgers = new ArrayList<>();
    private BookKeeper client;
    private JavaBookie survivor;
    private Processes.Child autorecovery;

    /** Starts two bookies of each kind, so an ensemble of three leaves a spare. */
    private void start(Storage survivorStorage) throws Exception {
        cluster.begin();
        cluster.ours().begin();
        cluster.ours().begin();
        cluster.java(Storage.SORTED).begin();
        survivor = cluster.java(survivorStorage, Autorecovery.settings());
        survivor.begin();
        cluster.bookies().forEach(Bookie::await);
        client = Clients.connect(cluster, "v3");
    }

    @After
    public void end() {
        if (autorecovery != null) {
            autorecovery.kill();
        }
        Clients.closeLater(client);
        cluster.end();
    }

    @Test
    public void autorecoveryReplacesOurLostBookie() throws Exception {
        start(Storage.DB);
        write();
        lose(cluster.bookies().get(0));
        autorecovery = Autorecovery.start(cluster, survivor);
        awaitRepaired(cluster.bookies().get(0));
    }

    @Test
    public void bkLedgerReplacesALostJavaBookie() throws Exception {
        // This is the only bk-ledger case with DbLedgerStorage, because that
        // storage makes the repair take about 15 s instead of 1 s. With -j 8,
        // all ledgers spend that time concurrently.
        start(Storage.DB);
        write();
        lose(cluster.bookies().get(2));
        cluster.run(null, "bk-ledger", "replicate", "--grace", "1s", "-j", "8").ok();
        awaitRepaired(cluster.bookies().get(2));
    }

    /**
     * Both share the under-replication marks, the locks and the auditor
     * election.
     */
    @Test
    public void autorecoveryAndBkLedgerRepairConcurrently() throws Exception {
        start(Storage.SORTED);
        write();
        autorecovery = Autorecovery.start(cluster, survivor);
        Processes.Child ours = Programs.start(cluster.uri(), null, "bk-ledger",
            "replicate", "--follow", "--grace", "1s");
        lose(cluster.bookies().get(0));
        awaitRepaired(cluster.bookies().get(0));
        assertTrue(autorecovery + " is still running", autorecovery.isAlive());
        assertTrue(ours + " is still running: " + ours.messages(), ours.isAlive());
        ours.stop();
    }

    /** Writes four ledgers with each client and leaves the last of each open. */
    private void write() throws Exception {
        for (int i = 0; i < 4; i++) {
            LedgerHandle writer = client.createLedger(3, 3, 2,
                DigestType.CRC32C, PASSWORD);
            for (int entry = 0; entry < ENTRIES; entry++) {
                writer.addEntry(line(entry));
            }
            ledgers.add(writer.getId());
            if (i < 3) {
                writer.close();
            }
        }
        for (int i = 0; i < 4; i++) {
            String id = cluster.run(null, "bk-ledger", "create", "-E", "3", "-W",
                "3", "-A", "2").ok().text().trim();
            try (LiveWriter writer = new LiveWriter(cluster, id)) {
                // Lines that arrive together are stored as a batch.
                writer.send(new String(lines()).split("\n"));
                writer.awaitAcknowledged(ENTRIES);
                if (i < 3) {
                    assertEquals(0, writer.process().stop());
                } else {
                    writer.process().kill();
                }
            }
            ledgers.add(Long.parseLong(id));
        }
    }

    private static byte[] line(int i) {
        return ("line " + i).getBytes();
    }

    private static byte[] lines() {
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < ENTRIES; i++) {
            all.append("line ").append(i).append('\n');
        }
        return all.toString().getBytes();
    }

    private void lose(Bookie bookie) throws Exception {
        bookie.kill();
        cluster.unregister(bookie.id());
    }

    /**
     * Waits until no ledger uses the lost bookie and no mark or lock remains,
     * then checks the contents of every ledger.
     */
    private void awaitRepaired(Bookie lost) throws Exception {
        // Autorecovery repairs one ledger at a time. Frequent checks would slow it down.
        Wait.until(300, "no ledger is on " + lost, () -> {
            Thread.sleep(500);
            return cluster.run(null, "bk-ledger", "list", "--bookie", lost.id()).ok()
                .output().length == 0;
        });
        Wait.until(60, "no mark or lock is left",
            () -> count("/underreplication/ledgers") == 0
                && count("/underreplication/locks") == 0);
        for (long id : ledgers) {
            String ledger = Long.toString(id);
            cluster.run(null, "bk-ledger", "close", ledger).ok();
            assertArrayEquals(lines(), cluster.run(null, "bk-read", ledger).ok()
                .output());
            cluster.run(null, "bk-read", "--verify", ledger).ok();
            LedgerHandle reader = client.openLedger(id, DigestType.CRC32C, PASSWORD);
            assertEquals(ENTRIES - 1, reader.getLastAddConfirmed());
            assertArrayEquals(line(ENTRIES - 1), reader.readEntries(ENTRIES - 1,
                ENTRIES - 1).nextElement().getEntry());
            reader.close();
        }
    }

    /** Returns the number of children of a node, or 0 if it does not exist. */
    private int count(String node) throws Exception {
        try {
            return Cluster.session().getChildren(cluster.root() + node, false)
                .size();
        } catch (KeeperException.NoNodeException e) {
            return 0;
        }
    }
}
