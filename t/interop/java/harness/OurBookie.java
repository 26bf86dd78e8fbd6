package harness;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A bk-bookied process from the build under test. */
public final class OurBookie extends Bookie {
    private final List<String> options;

    OurBookie(Cluster cluster, String... options) {
        super(cluster, "bk-bookied");
        this.options = Arrays.asList(options);
    }

    @Override
    protected Processes.Child launch() throws IOException {
        List<String> command = new ArrayList<>(List.of(
            "--cluster", cluster.uri(), "--listen", id(),
            "--journal", folder.resolve("journal").toString(),
            "--data", folder.resolve("data").toString()));
        command.addAll(options);
        return Programs.serve(folder, "bk-bookied", command);
    }

    @Override
    protected boolean isReady() throws IOException {
        return Programs.isServing(folder);
    }
}
