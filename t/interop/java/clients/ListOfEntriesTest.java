package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertThrows;

import harness.Cluster;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.util.AvailabilityOfEntriesOfLedger;
import org.junit.ClassRule;
import org.junit.Test;
import peer.Entries;

/** Tests GET_LIST_OF_ENTRIES_OF_LEDGER, which Apache's auditor uses. */
public class ListOfEntriesTest extends V3Test {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void bookieListsExactlyTheEntriesOfItsStripe() throws Exception {
        LedgerHandle writer = create(3, 2, 2);
        Entries.add(writer, 0, 999);
        writer.close();
        List<BookieId> ensemble =
            writer.getLedgerMetadata().getAllEnsembles().get(0L);
        for (int index = 0; index < 3; index++) {
            AvailabilityOfEntriesOfLedger available =
                listEntries(ensemble.get(index), writer.getId());
            long count = 0;
            for (int entry = 0; entry < 1000; entry++) {
                boolean wanted = (index - entry % 3 + 3) % 3 < 2;
                assertEquals("entry " + entry + " on " + index, wanted,
                    available.isEntryAvailable(entry));
                count += wanted ? 1 : 0;
            }
            assertEquals(count, available.getTotalNumOfAvailableEntries());
        }
    }

    @Test
    public void listIncludesAnEntryAfterAGap() throws Exception {
        LedgerHandle writer = client.createLedgerAdv(3, 3, 3, DIGEST, PASSWORD);
        for (int i = 0; i < 10; i++) {
            writer.addEntry(i, Entries.entry(i));
        }
        writer.asyncAddEntry(500, Entries.entry(500), (rc, h, e, x) -> { }, null);
        BookieId bookie = BookieId.parse(CLUSTER.bookies().get(0).id());
        harness.Wait.until(60, "entry 500 is listed", () ->
            listEntries(bookie, writer.getId()).isEntryAvailable(500));
        assertEquals(11, listEntries(bookie, writer.getId()).getTotalNumOfAvailableEntries());
    }

    @Test
    public void listingAnUnknownLedgerFails() {
        BookieId bookie = BookieId.parse(CLUSTER.bookies().get(0).id());
        ExecutionException refused = assertThrows(ExecutionException.class,
            () -> listEntries(bookie, 987654));
        assertEquals(BKException.BKNoSuchLedgerExistsException.class,
            refused.getCause().getClass());
    }

    private AvailabilityOfEntriesOfLedger listEntries(BookieId bookie, long ledger)
            throws Exception {
        return new BookKeeperAdmin(client).asyncGetListOfEntriesOfLedger(bookie,
            ledger).get(60, TimeUnit.SECONDS);
    }
}
