package golden;

import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertTrue;

import harness.Cluster;
import java.util.List;
import java.util.Map;
import org.junit.ClassRule;
import org.junit.Rule;
import org.junit.Test;
import org.junit.rules.Timeout;
import org.junit.runner.RunWith;
import org.junit.runners.Parameterized;
import org.junit.runners.Parameterized.Parameter;
import org.junit.runners.Parameterized.Parameters;

/** Runs one script against a Java bookie and ours, and compares the frames. */
@RunWith(Parameterized.class)
public class RecordingTest {
    @ClassRule
    public static final Cluster BOOKIES =
        Cluster.initializedByUs().withOurBookies(2).withJavaBookies(2);
    @Rule
    public final Cluster first = Cluster.initializedByUs();
    @Rule
    public final Cluster second = Cluster.initializedByUs();
    @Rule
    public final Timeout limit = Timeout.seconds(300);

    @Parameter
    public String protocol;

    @Parameters(name = "{0}")
    public static List<String> protocols() {
        return List.of("v2", "v3");
    }

    @Test
    public void ourBookieSendsTheSameResponsesAsTheJavaBookie() throws Exception {
        int pair = protocols().indexOf(protocol);
        Map<String, List<String>> ours = Recording.comparable(Recording.make(
            BOOKIES.bookies().get(pair), first, protocol));
        Map<String, List<String>> javas = Recording.comparable(Recording.make(
            BOOKIES.bookies().get(2 + pair), second, protocol));
        assertTrue(javas.size() + " cases", javas.size() > 30);
        // Only our bookie refuses a second payload; bookie_golden.c checks that.
        assertTrue(ours.keySet().removeIf(t -> t.contains("other body")));
        assertTrue(javas.keySet().removeIf(t -> t.contains("other body")));
        assertEquals(javas.keySet(), ours.keySet());
        // Our bookie encodes this list in fewer groups. The title, which was
        // compared above, has the number of entries that the client decoded.
        javas.keySet().removeIf(t -> t.contains("entries with gaps"));
        StringBuilder differing = new StringBuilder();
        for (String title : javas.keySet()) {
            if (!javas.get(title).equals(ours.get(title))) {
                differing.append("\n").append(title).append("\n  Java's\n    ")
                    .append(String.join("\n    ", javas.get(title)))
                    .append("\n  ours\n    ")
                    .append(String.join("\n    ", ours.get(title)));
            }
        }
        assertEquals("", differing.toString());
    }
}
