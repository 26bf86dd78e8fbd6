package harness;

/** A bookie process: either bk-bookied or Apache's bookie. */
public abstract class Bookie extends Server {
    protected Bookie(Cluster cluster, String kind) {
        super(cluster, kind);
    }
}
