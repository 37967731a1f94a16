package coterie.features.staleness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.GetRequest;
import coterie.cluster.api.PutRequest;
import coterie.cluster.api.ReadOutcome;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.bucket.Quorum;
import coterie.cluster.bucket.ReplicaCount;
import coterie.cluster.message.Message;
import coterie.cluster.metadata.Command;
import coterie.cluster.status.Freshness;
import coterie.cluster.status.ReadCheckCount;
import coterie.cluster.status.ReadCheckReport;
import coterie.node.testkit.ScriptedCluster;
import coterie.replication.quorum.ReadReplies;
import coterie.replication.repair.RepairRequest;
import coterie.replication.replica.ReadReply;
import coterie.replication.replica.WriteRequest;
import coterie.ring.Key;
import coterie.storage.PendingRepairChange;
import coterie.storage.update.CoordinatedWrite;
import coterie.storage.update.SiblingLimits;
import coterie.storage.update.Slot;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three nodes check every read. A client writes through n1, and reads through n3. */
class ReadCheckTest {

    private static final Key KEY = Key.of("prices", "tea".getBytes(UTF_8));
    private static final long TIMEOUT_NANOS = 5_000_000_000L;

    private final ScriptedCluster cluster = new ScriptedCluster(3, 4);
    private final List<Message> heldBack = new ArrayList<>();
    private @Nullable CausalContext context;

    @BeforeEach
    void restartWithChecks() {
        cluster.awaitStart();
        cluster.checkAllReads();
        for (String node : List.of("n1", "n2", "n3")) {
            cluster.stop(node);
            cluster.start(node);
        }
        cluster.awaitStart();
    }

    private void write(String value) {
        List<WriteOutcome> outcomes = new ArrayList<>();
        Content content = new Content("text/plain", value.getBytes(UTF_8));
        cluster.node("n1")
                .ordinaryKeys()
                .put(
                        new PutRequest(KEY, content, context, null, null, null, TIMEOUT_NANOS),
                        outcomes::add);
        cluster.advanceMillis(10);
        context = ((WriteOutcome.Written) outcomes.getFirst()).context();
    }

    private static GetRequest get(int r, Quorum.Kind kind) {
        return new GetRequest(KEY, null, null, new ReplicaCount.Exactly(r), kind, TIMEOUT_NANOS);
    }

    private ReadOutcome read(GetRequest request) {
        List<ReadOutcome> outcomes = new ArrayList<>();
        cluster.node("n3").ordinaryKeys().get(request, outcomes::add);
        while (outcomes.isEmpty()) {
            cluster.advanceMillis(10);
        }
        return outcomes.getFirst();
    }

    private List<ReadCheckCount> counts() {
        List<ReadCheckReport> reports = new ArrayList<>();
        cluster.advanceMillis(600);
        cluster.node("n3").repair().reportReadChecks(reports::add);
        cluster.advanceMillis(1);
        return reports.getFirst().counts();
    }

    /**
     * Every third write reaches n3 after the read. Returns how many reads the client found stale.
     */
    private long alternateWritesAndReads(int r) {
        long stale = 0;
        for (int i = 0; i < 30; i++) {
            boolean isLate = i % 3 == 0;
            cluster.setMessageFilter((to, message) ->
                    !(isLate
                            && to.value().equals("n3")
                            && message instanceof WriteRequest.Replicate
                            && heldBack.add(message)));
            write("v" + i);
            ReadOutcome.Read read = (ReadOutcome.Read) read(get(r, Quorum.Kind.SLOPPY));
            stale += read.siblings().context().covers(context) ? 0 : 1;
            heldBack.forEach(message ->
                    cluster.node("n3").peerListener().onMessage(ScriptedCluster.id("n1"), message));
            heldBack.clear();
            cluster.advanceMillis(50);
        }
        return stale;
    }

    @Test
    void reportedStaleReadsAreThoseThatTheClientHasSeen() {
        assertThat(alternateWritesAndReads(1)).isEqualTo(10);

        assertThat(counts())
                .singleElement()
                .satisfies(count -> {
                    assertThat(count.setting())
                            .isEqualTo(new ReadCheckCount.Setting("prices", 3, 2, 1, false));
                    assertThat(List.of(count.checked(), count.stale(), count.unknown()))
                            .containsExactly(30L, 10L, 0L);
                    assertThat(count.missedMillis()).isEqualTo(10);
                });
    }

    @Test
    void primariesThatAgreeSendOnlyDigestsAndTheOthersTheirRecords() {
        List<Boolean> matches = new ArrayList<>();
        write("v".repeat(ReadReplies.MIN_RECORD_BYTES_FOR_DIGEST));
        cluster.setMessageFilter((to, message) ->
                message instanceof ReadReply reply
                        ? matches.add(reply.matchesDigest())
                        : !(to.value().equals("n3") && message instanceof WriteRequest.Replicate));
        var _ = read(get(1, Quorum.Kind.SLOPPY));
        assertThat(counts())
                .map(count -> List.of(count.stale(), count.unknown()))
                .containsExactly(List.of(0L, 0L));
        assertThat(matches).containsExactly(true, true);

        matches.clear();
        write("w".repeat(ReadReplies.MIN_RECORD_BYTES_FOR_DIGEST));
        var _ = read(get(1, Quorum.Kind.SLOPPY));
        assertThat(counts().getFirst().stale()).isEqualTo(1);
        assertThat(matches).containsExactly(false, false);
    }

    @Test
    void trialShowsWhatALowerRWouldHaveReturned() {
        assertThat(alternateWritesAndReads(2)).isZero();

        assertThat(counts())
                .map(count ->
                        "%s %s: %s of %s"
                                .formatted(
                                        count.setting().r(),
                                        count.setting().trial(),
                                        count.stale(),
                                        count.checked()))
                .containsExactly("2 false: 0 of 30", "1 true: 10 of 30");
    }

    /** A write with a lower N makes the other primaries its fallbacks. */
    @ParameterizedTest
    @ValueSource(strings = {"n1", "n2", "n3"})
    void hintOnAPrimaryPutsTheReadAndItsTrialInDoubt(String holder) {
        write("v");
        cluster.setMessageFilter((_, message) -> !(message instanceof WriteRequest));
        cluster.update(
                holder,
                new Slot.Hint(ScriptedCluster.id(holder.equals("n1") ? "n2" : "n1"), KEY),
                new CoordinatedWrite(
                        context,
                        new Content("text/plain", new byte[1]),
                        0,
                        1,
                        new SiblingLimits(10, 1_000)));

        var _ = read(get(2, Quorum.Kind.STRICT));

        assertThat(
                        ReadCheckReport.combine(
                                List.of(new ReadCheckReport(100, counts(), List.of(KEY.bucket())))))
                .map(count -> count.stale() + count.unknown())
                .containsExactly(1L, 1L);
    }

    @Test
    void isolatedNodeReportsUnknownReadsAndNoFailedOnes() {
        write("v");
        cluster.isolate("n3");

        assertThat(read(get(1, Quorum.Kind.SLOPPY))).isInstanceOf(ReadOutcome.Read.class);
        assertThat(read(get(2, Quorum.Kind.STRICT))).isNotInstanceOf(ReadOutcome.Read.class);

        assertThat(counts())
                .map(count -> List.of(count.checked(), count.unknown()))
                .containsExactly(List.of(1L, 1L));
    }

    @Test
    void checksBeyondTheLimitSendNothingAndCountAsUnknown() {
        write("v");
        for (int i = 0; i < 300; i++) {
            cluster.node("n3").ordinaryKeys().get(get(1, Quorum.Kind.SLOPPY), _ -> {});
        }

        assertThat(counts().getFirst().unknown()).isEqualTo(300 - 256);
        assertThat(read(get(1, Quorum.Kind.SLOPPY))).isInstanceOf(ReadOutcome.Read.class);
        assertThat(counts().getFirst().unknown()).isEqualTo(300 - 256);
    }

    @Test
    void onlyPlainReadsWithTheBucketsSettledNAreChecked() {
        write("v");
        var _ = read(new GetRequest(KEY, null, 3, null, null, TIMEOUT_NANOS));
        var _ = read(get(2, Quorum.Kind.SLOPPY).overlapping());
        ReplicaCount all = ReplicaCount.Symbolic.ALL;
        cluster.applyMetadata(
                new Command.SetBucket(
                        "prices",
                        new BucketProperties(
                                3,
                                all,
                                all,
                                Quorum.Kind.SLOPPY,
                                BucketProperties.Conflict.SIBLINGS)));
        var _ = read(get(2, Quorum.Kind.SLOPPY));

        assertThat(counts()).isEmpty();
    }

    @Test
    void countsRestartWhenTheKindOfQuorumChanges() {
        BucketProperties sloppy = BucketProperties.DEFAULT.withKind(Quorum.Kind.SLOPPY);
        cluster.applyMetadata(new Command.SetBucket("prices", sloppy));
        assertThat(alternateWritesAndReads(1)).isPositive();
        cluster.applyMetadata(new Command.SetBucket("others", sloppy));
        assertThat(counts()).isNotEmpty();

        // This read's check ends after the change.
        cluster.setMessageFilter((to, _) -> !to.value().equals("n2"));
        var _ = read(get(1, Quorum.Kind.SLOPPY));
        cluster.applyMetadata(new Command.SetBucket("prices", BucketProperties.DEFAULT));

        assertThat(counts()).isEmpty();
    }

    @Test
    void logForgetsOldMinutesAndSumsFurtherBucketsAsOther() {
        AtomicLong minutes = new AtomicLong(-7);
        ReadCheckLog log = new ReadCheckLog(() -> minutes.get() * 60_000_000_000L);
        for (int i = 0; i < ReadCheckCount.MAX_SETTINGS + 5; i++) {
            log.add(new ReadCheckCount.Setting("b" + i, 3, 2, 2, false), Freshness.FRESH, 100);
        }

        minutes.addAndGet(ReadCheckLog.WINDOW_MINUTES - 1);
        assertThat(log.counts()).hasSizeLessThanOrEqualTo(ReadCheckCount.MAX_SETTINGS + 1);
        assertThat(log.counts().getFirst().setting()).isEqualTo(ReadCheckCount.Setting.OTHER);
        assertThat(log.counts().stream().mapToLong(ReadCheckCount::checked).sum())
                .isEqualTo(ReadCheckCount.MAX_SETTINGS + 5);
        minutes.incrementAndGet();
        assertThat(log.counts()).isEmpty();
    }

    @Test
    void replicasThatMayLackWritesDoNotShowThatAReadIsFresh() {
        write("v");
        cluster.setMessageFilter((_, message) -> !(message instanceof RepairRequest<?>));
        for (String node : List.of("n1", "n2")) {
            cluster.engine(node)
                    .updatePendingRepairs(new PendingRepairChange.RecordRollback(), () -> {});
        }
        cluster.advanceMillis(50);

        var _ = read(get(1, Quorum.Kind.SLOPPY));

        assertThat(counts().getFirst().unknown()).isOne();
    }
}
