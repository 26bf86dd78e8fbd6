package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.junit.ClassRule;
import org.junit.Test;
import org.junit.runners.Parameterized.Parameters;
import peer.Entries;

/** Batch reads, which the Java client sends in v2 only. */
public class BatchReadTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Parameters(name = "{0}")
    public static Collection<String> protocols() {
        return Arrays.asList("v2");
    }

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void batchRespectsTheCountLimit() throws Exception {
        LedgerHandle reader = written(100);
        Entries.check(reader.batchReadEntries(0, 30, 1 << 20), 0, 29);
        Entries.check(reader.batchReadEntries(95, 30, 1 << 20), 95, 99);
        Entries.check(reader.batchReadEntries(42, 1, 1 << 20), 42, 42);
    }

    @Test
    public void batchRespectsTheSizeLimit() throws Exception {
        LedgerHandle reader = written(100);
        List<LedgerEntry> some = Collections.list(
            reader.batchReadEntries(0, 100, 1000));
        assertTrue(some.size() + " entries", some.size() > 1 && some.size() < 100);
        Entries.check(Collections.enumeration(some), 0, some.size() - 1);
        assertEquals(1, Collections.list(
            reader.batchReadEntries(0, 100, 1)).size());
    }

    @Test
    public void batchWithoutLimitsFillsAtMostOneFrame() throws Exception {
        Entries.check(written(100).batchReadEntries(0, 0, 0), 0, 99);
        LedgerHandle writer = create(3, 3, 2);
        for (int i = 0; i < 12; i++) {
            writer.addEntry(Entries.ofSize(1 << 20));
        }
        List<LedgerEntry> all = new ArrayList<>();
        while (all.size() < 11) {
            List<LedgerEntry> some = Collections.list(
                writer.batchReadEntries(all.size(), 0, 0));
            assertTrue(some.size() + " entries", some.size() >= 1
                && some.size() <= 5);
            all.addAll(some);
        }
        assertEquals(10, all.get(10).getEntryId());
        writer.close();
    }

    @Test
    public void batchCanIncludeUnconfirmedEntries() throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, 9);
        LedgerHandle reader = openNoRecovery(writer.getId());
        Entries.check(reader.batchReadUnconfirmedEntries(0, 10, 1 << 20), 0, 9);
        writer.close();
    }

    private LedgerHandle written(int count) throws Exception {
        LedgerHandle writer = create(3, 3, 2);
        Entries.add(writer, 0, count - 1);
        writer.close();
        return open(writer.getId());
    }
}
