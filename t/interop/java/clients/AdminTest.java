package clients;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Bookie;
import harness.Cluster;
import java.util.Map;
import org.apache.bookkeeper.client.BookieInfoReader.BookieInfo;
import org.apache.bookkeeper.net.BookieId;
import org.junit.ClassRule;
import org.junit.Test;

/** Tests the GET_BOOKIE_INFO request. */
public class AdminTest extends ClientTest {
    @ClassRule
    public static final Cluster CLUSTER = Cluster.initializedByUs().withOurBookies(3);

    @Override
    protected Cluster cluster() {
        return CLUSTER;
    }

    @Test
    public void everyBookieReportsItsDiskSpace() throws Exception {
        Map<BookieId, BookieInfo> infos = client.getBookieInfo();
        assertEquals(3, infos.size());
        for (Bookie bookie : CLUSTER.bookies()) {
            BookieInfo info = infos.get(BookieId.parse(bookie.id()));
            long size = bookie.folder().toFile().getTotalSpace();
            assertEquals(size, info.getTotalDiskSpace());
            assertTrue(info.toString(), info.getFreeDiskSpace() > 0
                && info.getFreeDiskSpace() < size);
        }
    }
}
