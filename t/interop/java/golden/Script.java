package golden;

import harness.Cluster;
import harness.Wait;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Enumeration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.client.BookKeeper.DigestType;
import org.apache.bookkeeper.client.BookKeeperAdmin;
import org.apache.bookkeeper.client.LedgerEntry;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LastConfirmedAndEntry;
import org.apache.bookkeeper.client.api.WriteFlag;
import org.apache.bookkeeper.client.api.WriteHandle;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieProtocol;
import org.apache.bookkeeper.proto.LedgerMetadataFormat;
import org.apache.bookkeeper.proto.checksum.DigestManager;
import peer.Clients;
import peer.Entries;

/**
 * A fixed sequence of requests from one client to one bookie, divided into
 * cases. Two recordings therefore differ only where the bookies do. The cases
 * match t/lib/data/peer/bookie-v2.txt and bookie-v3.txt.
 */
final class Script implements AutoCloseable {
    private static final byte[] PASSWORD = Entries.bytes("secret");
    private static final DigestType DIGEST = DigestType.CRC32C;
    private static final long UNKNOWN = 987654;
    /** The first bytes of a v3 WRITE_LAC response, after the length prefix. */
    private static final String WRITE_LAC = "0a0608031006";
    /** Milliseconds; long enough that the timer does not fire between two adds. */
    private static final int LAC_INTERVAL = 1000;

    /** One case of the script. It returns the result that the client reported. */
    private interface Case {
        Object run() throws Exception;
    }

    private final Cluster cluster;
    private final String protocol;
    private final boolean isV2;
    private final RecordingProxy proxy;
    private final BookKeeper client;
    private final BookieClient single;
    private final BookieId bookie;
    private LedgerHandle ledger;

    /** The proxy must be the only bookie that is registered in the cluster. */
    Script(Cluster cluster, String protocol, RecordingProxy proxy) throws Exception {
        this.cluster = cluster;
        this.protocol = protocol;
        this.isV2 = protocol.equals("v2");
        this.proxy = proxy;
        this.client = Clients.connect(cluster, protocol, this::oneConnection);
        this.single = client.getClientCtx().getBookieClient();
        this.bookie = BookieId.parse(proxy.id());
    }

    private void oneConnection(ClientConfiguration settings) {
        settings.setNumChannelsPerBookie(1);
    }

    @Override
    public void close() {
        Clients.closeLater(client);
    }

    /** Runs all cases. The proxy records each case's title and then its frames. */
    void run() throws Exception {
        lifeCycle();
        batches();
        tail();
        variants();
        lists();
        errors();
        fences();
        administration();
    }

    private void record(String title, Case what) throws Exception {
        proxy.note("");
        int line = proxy.note("# " + title);
        String result;
        try {
            result = String.valueOf(what.run());
        } catch (BKException e) {
            result = e.getClass().getSimpleName() + " rc " + e.getCode();
        } catch (ExecutionException e) {
            result = e.getCause().getClass().getSimpleName();
        }
        proxy.append(line, " => " + result);
    }

    private void lifeCycle() throws Exception {
        record("create", () -> {
            ledger = create();
            return ledger.getId();
        });
        record("add first", () -> ledger.addEntry(Entries.bytes("hello")));
        record("add empty body", () -> ledger.addEntry(new byte[0]));
        record("add third", () -> ledger.addEntry(Entries.bytes("third")));
        record("open without recovery", () -> client.openLedgerNoRecovery(
            ledger.getId(), DIGEST, PASSWORD).getLastAddConfirmed());
        record("read entry 0", () -> describe(ledger.readEntries(0, 0)));
        record("read last confirmed", () -> ledger.readLastConfirmed());
        record("open with recovery", () -> client.openLedger(ledger.getId(), DIGEST,
            PASSWORD).getLastAddConfirmed());
        record("late add by the old writer",
            () -> ledger.addEntry(Entries.bytes("late")));
        record("ledger of six entries", () -> {
            ledger = create();
            Entries.add(ledger, 0, 5);
            return ledger.getLastAddConfirmed();
        });
        record("read entries 0 to 3, one after the other", () -> {
            StringBuilder all = new StringBuilder();
            for (int i = 0; i <= 3; i++) {
                all.append(describe(ledger.readEntries(i, i)));
            }
            return all;
        });
        record("read unconfirmed 4", () -> describe(ledger.readUnconfirmedEntries(4, 4)));
        record("read unconfirmed, no such entry 9",
            () -> describe(ledger.readUnconfirmedEntries(9, 9)));
        record("try read last confirmed", () -> ledger.tryReadLastConfirmed());
        record("read explicit last confirmed", () -> ledger.readExplicitLastConfirmed());
        record("read last entry", () -> ledger.readLastEntry().getEntryId());
    }

    private void batches() throws Exception {
        if (!isV2) {
            return; // In v3 the client neither sends nor completes a batch read.
        }
        record("batch read from 0, at most 3 entries",
            () -> describe(ledger.batchReadEntries(0, 3, 0)));
        record("batch read from 0, at most 100 bytes",
            () -> describe(ledger.batchReadEntries(0, 100, 100)));
        record("batch read from 0, no limits",
            () -> describe(ledger.batchReadEntries(0, 0, 0)));
    }

    private void tail() throws Exception {
        LedgerHandle reader = client.openLedgerNoRecovery(ledger.getId(), DIGEST,
            PASSWORD);
        record("long poll, reader behind", () -> poll(reader, 3, 60000));
        record("long poll, nothing for 300 ms", () -> poll(reader, 5, 300));
        if (isV2) {
            return; // In v2 the client reads the last entry instead of polling.
        }
        record("long poll while an add comes", () -> {
            CompletableFuture<LastConfirmedAndEntry> waiting =
                reader.readLastAddConfirmedAndEntryAsync(5, 60000, false);
            // This round trip ensures that the poll arrives before the add.
            reader.tryReadLastConfirmed();
            ledger.addEntry(Entries.entry(6));
            try (LastConfirmedAndEntry got = waiting.get(60, TimeUnit.SECONDS)) {
                return got.getLastAddConfirmed() + " " + got.hasEntry();
            }
        });
    }

    private static String poll(LedgerHandle reader, long entry, long millis)
            throws Exception {
        try (LastConfirmedAndEntry got = reader.readLastAddConfirmedAndEntryAsync(
                entry, millis, false).get(60, TimeUnit.SECONDS)) {
            return got.getLastAddConfirmed() + " " + got.hasEntry();
        }
    }

    private void variants() throws Exception {
        record("explicit LAC by the client's timer", this::explicitLac);
        record("deferred sync: create, add two, force, close", () -> {
            WriteHandle writer = client.newCreateLedgerOp().withEnsembleSize(1)
                .withWriteQuorumSize(1).withAckQuorumSize(1)
                .withDigestType(org.apache.bookkeeper.client.api.DigestType.CRC32C)
                .withPassword(PASSWORD).withWriteFlags(WriteFlag.DEFERRED_SYNC)
                .execute().get(60, TimeUnit.SECONDS);
            writer.append(Entries.bytes("later"));
            writer.append(Entries.bytes("later still"));
            long before = writer.getLastAddConfirmed();
            writer.force().get(60, TimeUnit.SECONDS);
            writer.close();
            return before + " " + writer.getLastAddConfirmed();
        });
        record("advanced handle: entries 0 and 1", () -> {
            LedgerHandle writer = client.createLedgerAdv(1, 1, 1, DIGEST, PASSWORD);
            writer.addEntry(0, Entries.bytes("adv-0"));
            writer.addEntry(1, Entries.bytes("adv-1"));
            writer.close();
            return writer.getLastAddConfirmed();
        });
        for (DigestType digest : DigestType.values()) {
            record("digest " + digest, () -> {
                LedgerHandle writer = client.createLedger(1, 1, 1, digest,
                    new byte[0]);
                writer.addEntry(Entries.bytes("digest"));
                writer.close();
                return describe(writer.readEntries(0, 0));
            });
        }
    }

    private long explicitLac() throws Exception {
        BookKeeper lacClient = Clients.connect(cluster, protocol, settings -> {
            oneConnection(settings);
            settings.setExplictLacInterval(LAC_INTERVAL);
        });
        try {
            LedgerHandle writer = lacClient.createLedger(1, 1, 1, DIGEST, PASSWORD);
            writer.addEntry(Entries.bytes("a"));
            writer.addEntry(Entries.bytes("b"));
            Wait.until(60, "the explicit LAC is acknowledged", () -> proxy.hasResponse(WRITE_LAC));
            return writer.readExplicitLastConfirmed();
        } finally {
            Clients.closeLater(lacClient);
        }
    }

    private void lists() throws Exception {
        if (isV2) {
            return; // The bookie would treat the connection as v2 and close it.
        }
        BookKeeperAdmin admin = new BookKeeperAdmin(client);
        record("list of entries", () -> admin.asyncGetListOfEntriesOfLedger(bookie,
            ledger.getId()).get().getTotalNumOfAvailableEntries());
        record("list of entries with gaps", () -> {
            LedgerHandle writer = client.createLedgerAdv(1, 1, 1, DIGEST, PASSWORD);
            for (long entry : new long[] {0, 1, 2, 5, 7, 9}) {
                addSingle(writer.getId(), entry, "gap", 0);
            }
            return admin.asyncGetListOfEntriesOfLedger(bookie, writer.getId())
                .get().getTotalNumOfAvailableEntries();
        });
        record("list of entries, no such ledger", () ->
            admin.asyncGetListOfEntriesOfLedger(bookie, UNKNOWN).get());
    }

    private void errors() throws Exception {
        byte[] wrong = new byte[20];
        long id = ledger.getId();
        record("read, no such ledger", () -> readSingle(UNKNOWN, 0, 0, null));
        record("read -1, no such ledger", () -> readSingle(UNKNOWN, -1, 0, null));
        record("read, no such entry", () -> readSingle(id, 99, 0, null));
        record("fencing read with wrong key", () -> readSingle(id, 0,
            BookieProtocol.FLAG_DO_FENCING, wrong));
        record("add with wrong key", () -> addWithKey(id, 20, "wrong", wrong, 0));
        record("fencing read of unknown ledger", () -> readSingle(UNKNOWN + 1, -1,
            BookieProtocol.FLAG_DO_FENCING, key()));
        record("read -1 of that ledger", () -> readSingle(UNKNOWN + 1, -1, 0, null));
        record("duplicate add of entry 1, other body",
            () -> addSingle(id, 1, "other", 0));
        record("read it", () -> readSingle(id, 1, 0, null));
    }

    private void fences() throws Exception {
        long id = ledger.getId();
        record("fencing read with right key", () -> readSingle(id, -1,
            BookieProtocol.FLAG_DO_FENCING, key()));
        record("add on fenced ledger", () -> addSingle(id, 20, "no", 0));
        record("recovery add on fenced ledger, high priority",
            () -> addSingle(id, 20, "recovered",
                BookieProtocol.FLAG_RECOVERY_ADD | BookieProtocol.FLAG_HIGH_PRIORITY));
        record("recovery add on fenced ledger", () -> addSingle(id, 21, "replicated",
            BookieProtocol.FLAG_RECOVERY_ADD));
    }

    private void administration() throws Exception {
        record("bookie info", () -> client.getBookieInfo().size());
        record("delete ledger", () -> {
            client.deleteLedger(ledger.getId());
            return "ok";
        });
        if (isV2) {
            return;
        }
        record("read LAC, no such ledger", () -> {
            CompletableFuture<Integer> done = new CompletableFuture<>();
            single.readLac(bookie, UNKNOWN, (rc, id, lac, last, ctx) ->
                done.complete(rc), null);
            return done.get(60, TimeUnit.SECONDS);
        });
        record("write LAC with wrong key", () -> {
            CompletableFuture<Integer> done = new CompletableFuture<>();
            single.writeLac(bookie, ledger.getId(), new byte[20], 3,
                digests(ledger.getId()).computeDigestAndPackageForSendingLac(3),
                (rc, id, address, ctx) -> done.complete(rc), null);
            return done.get(60, TimeUnit.SECONDS);
        });
        record("force, no such ledger", () -> {
            CompletableFuture<Integer> done = new CompletableFuture<>();
            single.forceLedger(bookie, UNKNOWN, (rc, id, address, ctx) ->
                done.complete(rc), null);
            return done.get(60, TimeUnit.SECONDS);
        });
    }

    private LedgerHandle create() throws Exception {
        return client.createLedger(1, 1, 1, DIGEST, PASSWORD);
    }

    private static byte[] key() throws Exception {
        return DigestManager.generateMasterKey(PASSWORD);
    }

    private DigestManager digests(long id) throws Exception {
        return DigestManager.instantiate(id, PASSWORD,
            LedgerMetadataFormat.DigestType.CRC32C, ByteBufAllocator.DEFAULT, isV2);
    }

    private String readSingle(long id, long entry, int flags, byte[] key)
            throws Exception {
        CompletableFuture<String> done = new CompletableFuture<>();
        single.readEntry(bookie, id, entry, (rc, ledgerId, entryId, body, ctx) ->
            done.complete("rc " + rc + " entry " + entryId + " bytes "
                + (body == null ? 0 : body.readableBytes())), null, flags, key);
        return done.get(60, TimeUnit.SECONDS);
    }

    private String addSingle(long id, long entry, String body, int flags)
            throws Exception {
        return addWithKey(id, entry, body, key(), flags);
    }

    private String addWithKey(long id, long entry, String body, byte[] key,
            int flags) throws Exception {
        ByteBuf payload = Unpooled.wrappedBuffer(Entries.bytes(body));
        CompletableFuture<String> done = new CompletableFuture<>();
        single.addEntry(bookie, id, key, entry, digests(id)
            .computeDigestAndPackageForSending(entry, entry - 1, 100, payload, key,
                flags),
            (rc, ledgerId, entryId, address, ctx) ->
                done.complete("rc " + rc + " entry " + entryId),
            null, flags, false, EnumSet.noneOf(WriteFlag.class));
        return done.get(60, TimeUnit.SECONDS);
    }

    private static String describe(Enumeration<LedgerEntry> entries) {
        List<String> all = new ArrayList<>();
        for (LedgerEntry entry : Collections.list(entries)) {
            all.add(entry.getEntryId() + "='" + new String(entry.getEntry()) + "'/len"
                + entry.getLength());
        }
        return String.join(" ", all);
    }
}
