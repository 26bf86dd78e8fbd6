package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;
import static org.junit.Assert.assertTrue;

import harness.AddLoop;
import harness.Bookie;
import harness.Cluster;
import harness.Wait;
import java.util.List;
import java.util.NavigableMap;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.net.BookieId;
import org.junit.After;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Entries;

/** Tests that a writer replaces a bookie that is killed during writes. */
public class EnsembleChangeTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(4);

    private Bookie victim;

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @After
    public void restart() throws Exception {
        victim.start();
    }

    @Test
    public void bookieIsReplacedWhenAckQuorumEqualsWriteQuorum() throws Exception {
        loseOneWhileWriting(3, 3, 3);
    }

    @Test
    public void bookieIsReplacedWhenAckQuorumIsSmaller() throws Exception {
        loseOneWhileWriting(3, 3, 2);
    }

    @Test
    public void bookieIsReplacedInAStripedLedger() throws Exception {
        loseOneWhileWriting(3, 2, 2);
    }

    private void loseOneWhileWriting(int ensemble, int write, int ack)
            throws Exception {
        LedgerHandle writer = create(ensemble, write, ack);
        BookieId lost = writer.getLedgerMetadata().getAllEnsembles().get(0L).get(1);
        victim = CLUSTER.bookie(lost.toString());
        AddLoop adds = new AddLoop(writer, Entries::entry).start(200);
        adds.await(500);
        victim.kill();
        Wait.until(60, "the ensemble has changed",
            () -> writer.getLedgerMetadata().getAllEnsembles().size() > 1);
        adds.await(adds.acknowledged() + 500);
        long count = adds.stop();
        assertEquals(0, adds.firstError());
        writer.close();
        LedgerHandle reader = open(writer.getId());
        NavigableMap<Long, ? extends List<BookieId>> ensembles =
            reader.getLedgerMetadata().getAllEnsembles();
        assertTrue(ensembles.firstEntry().getValue().contains(lost));
        assertFalse(ensembles.lastEntry().getValue().contains(lost));
        assertEquals(count - 1, reader.getLastAddConfirmed());
        for (long i = 0; i < count; i += 1000) {
            Entries.check(reader, i, Math.min(i + 999, count - 1));
        }
    }
}
