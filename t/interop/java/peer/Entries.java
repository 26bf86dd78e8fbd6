package peer;

import static org.junit.Assert.assertArrayEquals;
import static org.junit.Assert.assertEquals;
import static org.junit.Assert.assertFalse;

import java.nio.charset.StandardCharsets;
import java.util.Enumeration;
import java.util.Random;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;

/** Generates deterministic entries, adds them to ledgers and verifies them. */
public final class Entries {
    private Entries() {
    }

    public static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    /** Returns a short payload whose text and length depend on the entry ID. */
    public static byte[] entry(long number) {
        return bytes("entry " + number + " " + "x".repeat((int) (number % 7)));
    }

    /** Returns size pseudo-random bytes, which depend only on size. */
    public static byte[] ofSize(int size) {
        byte[] body = new byte[size];
        new Random(size).nextBytes(body);
        return body;
    }

    /** Adds the entries from first to last, one after the other. */
    public static void add(LedgerHandle writer, long first, long last)
            throws Exception {
        for (long i = first; i <= last; i++) {
            assertEquals(i, writer.addEntry(entry(i)));
        }
    }

    /** Fails unless entries first to last have the payloads of entry(). */
    public static void check(LedgerHandle reader, long first, long last)
            throws Exception {
        check(reader.readEntries(first, last), first, last);
    }

    public static void check(Enumeration<LedgerEntry> entries, long first,
            long last) {
        for (long i = first; i <= last; i++) {
            LedgerEntry entry = entries.nextElement();
            assertEquals(i, entry.getEntryId());
            assertArrayEquals(entry(i), entry.getEntry());
        }
        assertFalse("more entries were returned than requested", entries.hasMoreElements());
    }
}
