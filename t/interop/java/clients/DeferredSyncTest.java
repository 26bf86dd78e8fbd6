package clients;

import static org.junit.Assert.assertEquals;

import harness.Bookie;
import harness.Cluster;
import io.netty.buffer.Unpooled;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.api.DigestType;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Entries;

/** Tests adds that are acknowledged before they are synced, and FORCE_LEDGER. */
public class DeferredSyncTest extends V3Test {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void forcedEntriesAreConfirmedAndSurviveABookieCrash() throws Exception {
        WriteHandle writer = client.newCreateLedgerOp().withEnsembleSize(3)
            .withWriteQuorumSize(3).withAckQuorumSize(2)
            .withDigestType(DigestType.CRC32C).withPassword(PASSWORD)
            .withWriteFlags(WriteFlag.DEFERRED_SYNC).execute()
            .get(60, TimeUnit.SECONDS);
        for (int i = 0; i < 20; i++) {
            assertEquals(i, writer.appendAsync(Unpooled.wrappedBuffer(
                Entries.entry(i))).get(60, TimeUnit.SECONDS).longValue());
        }
        assertEquals(-1, writer.getLastAddConfirmed());
        writer.force().get(60, TimeUnit.SECONDS);
        assertEquals(19, writer.getLastAddConfirmed());
        for (Bookie bookie : CLUSTER.bookies()) {
            bookie.kill();
        }
        for (Bookie bookie : CLUSTER.bookies()) {
            bookie.start();
        }
        disconnect();
        connect();
        Entries.check(open(writer.getId()), 0, 19);
    }
}
