package clients;

import harness.Cluster;
import harness.Wait;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Clients;
import peer.Entries;

/** Tests the last add confirmed (LAC) that a writer sends with WRITE_LAC. */
public class ExplicitLacTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void lastEntryIsConfirmedWithoutALaterAdd() throws Exception {
        BookKeeper lacClient = Clients.connect(CLUSTER, protocol,
            settings -> settings.setExplictLacInterval(50));
        try {
            LedgerHandle writer = lacClient.createLedger(3, 3, 2, DIGEST, PASSWORD);
            Entries.add(writer, 0, 1);
            LedgerHandle reader = openNoRecovery(writer.getId());
            Wait.until(60, "the last entry is confirmed",
                () -> reader.readExplicitLastConfirmed() == 1);
            Entries.check(reader, 0, 1);
            // A newer explicit LAC takes precedence over the LAC in the entries.
            Entries.add(writer, 2, 9);
            Wait.until(60, "the last entry is confirmed again",
                () -> reader.readExplicitLastConfirmed() == 9);
            Entries.check(reader, 0, 9);
            writer.close();
        } finally {
            Clients.closeLater(lacClient);
        }
    }
}
