package tls;

import static org.junit.Assert.assertEquals;

import harness.Processes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.apache.bookkeeper.conf.ClientConfiguration;

/** A certificate and its key, as settings for our programs and for Apache's. */
final class Identity {
    private static final Path CAS = Processes.folder("cas");
    private static final String TRUSTED = CAS.resolve("ca.pem").toString();

    private final String path;

    /** Creates a valid certificate for 127.0.0.1 with this common name. */
    Identity(String name) {
        this(name, "ca", "IP:127.0.0.1", 2);
    }

    /** Creates a certificate. All programs trust only the issuer named "ca". */
    Identity(String name, String issuer, String host, int days) {
        Path folder = Processes.folder("certificate");
        path = folder.resolve(name).toString();
        try {
            Processes.Child child = Processes.start("make-cert", folder, null,
                System.getProperty("settings") + "/../lib/shell/make-cert",
                CAS.resolve(issuer).toString(), path, host, "" + days);
            assertEquals(0, child.await(60));
            child.forget();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns args followed by the TLS options of our programs. */
    String[] options(String... args) {
        return Stream.concat(Stream.of(args), Stream.of("--tls-ca", TRUSTED,
            "--tls-cert", path + ".pem", "--tls-key", path + ".key"))
            .toArray(String[]::new);
    }

    /** Returns more and the settings of a Java bookie that verifies its clients. */
    String[] javaSettings(String... more) {
        return Stream.concat(Stream.of(more), Stream.of(
            "tlsProviderFactoryClass=org.apache.bookkeeper.tls.TLSContextFactory",
            "tlsClientAuthentication=true",
            "tlsKeyStoreType=PEM", "tlsKeyStore=" + path + ".key",
            "tlsCertificatePath=" + path + ".pem",
            "tlsTrustStoreType=PEM", "tlsTrustStore=" + TRUSTED))
            .toArray(String[]::new);
    }

    /** Makes a Java client use TLS with this certificate. */
    void apply(ClientConfiguration settings) {
        for (String line : javaSettings()) {
            String[] pair = line.split("=", 2);
            settings.setProperty(pair[0], pair[1]);
        }
    }
}
