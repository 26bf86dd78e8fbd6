package repair;

import harness.Cluster;
import harness.Java;
import harness.JavaBookie;
import harness.Processes;
import java.io.IOException;

/** Runs Apache's auditor and replication worker in a separate process. */
final class Autorecovery {
    private Autorecovery() {
    }

    /** Starts autorecovery with the configuration file of a Java bookie. */
    static Processes.Child start(Cluster cluster, JavaBookie bookie)
            throws IOException {
        return Java.start("autorecovery", Processes.folder("autorecovery"), 192,
            "org.apache.bookkeeper.replication.AutoRecoveryMain", "--conf",
            bookie.settings().toString());
    }

    /** Bookie settings that make autorecovery act without long delays. */
    static String[] settings() {
        return new String[] {
            "lostBookieRecoveryDelay=0",
            "auditorPeriodicBookieCheckInterval=3600",
            "openLedgerRereplicationGracePeriod=500",
            "rwRereplicateBackoffMs=500",
            "lockReleaseOfFailedLedgerGracePeriod=1000",
            "readEntryTimeout=5",
            "addEntryTimeout=5",
        };
    }
}
