package harness;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** A hub-relay process from the build under test. */
public final class Hub extends Server {
    private final List<String> options;

    Hub(Cluster cluster, String... options) {
        super(cluster, "hub-relay");
        this.options = Arrays.asList(options);
    }

    @Override
    protected Processes.Child launch() throws IOException {
        List<String> command = new ArrayList<>(List.of(
            "--cluster", cluster.uri(), "--listen", id()));
        command.addAll(options);
        return Programs.serve(folder, "hub-relay", command);
    }

    @Override
    protected boolean isReady() throws IOException {
        return Programs.isServing(folder);
    }
}
