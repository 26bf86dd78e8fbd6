package clients;

import java.util.Arrays;
import java.util.Collection;
import org.junit.runners.Parameterized.Parameters;

/** Base class for features that the Java client supports only in protocol v3. */
public abstract class V3Test extends ClientTest {
    @Parameters(name = "{0}")
    public static Collection<String> protocols() {
        return Arrays.asList("v3");
    }
}
