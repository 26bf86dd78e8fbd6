package golden;

import harness.Bookie;
import harness.Cluster;
import harness.JavaBookie;
import harness.Processes;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Records the traffic between a Java client and a bookie in files, for
 * comparison with another version of either. Two recordings of the same versions
 * differ only in timestamps, disk space and the order of concurrent responses.
 *
 * <p>Arguments: the output directory, and the bookie ("java" or "ours").
 */
public final class Record {
    private Record() {
    }

    public static void main(String[] args) throws Exception {
        Path folder = Files.createDirectories(Path.of(args[0]));
        boolean isOurs = args[1].equals("ours");
        for (String protocol : List.of("v2", "v3")) {
            Cluster bookies = Cluster.initializedByUs();
            Cluster clients = Cluster.initializedByUs();
            bookies.begin();
            clients.begin();
            Bookie bookie = isOurs ? bookies.ours()
                : bookies.java(JavaBookie.Storage.SORTED);
            bookie.start();
            List<String> lines = Recording.make(bookie, clients, protocol);
            Path file = folder.resolve("bookie-" + protocol + ".txt");
            Files.write(file, lines);
            System.out.println(file + ": " + lines.size() + " lines");
            bookies.end();
        }
        Processes.killAll();
        // Halt, because client threads would keep the JVM running.
        Runtime.getRuntime().halt(0);
    }
}
