package mixed;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie.Storage;
import org.junit.rules.ExternalResource;

/** A cluster of two bk-bookied and one Java bookie for each storage type. */
public final class MixedCluster extends ExternalResource {
    private final Cluster cluster = Cluster.initializedByJava();

    @Override
    protected void before() throws Exception {
        cluster.begin();
        cluster.ours().begin();
        cluster.ours().begin();
        for (Storage storage : Storage.values()) {
            cluster.java(storage).begin();
        }
        cluster.bookies().forEach(Bookie::await);
    }

    @Override
    protected void after() {
        cluster.end();
    }

    public Cluster cluster() {
        return cluster;
    }
}
