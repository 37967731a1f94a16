package coterie.server.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.HintBacklog;
import coterie.storage.row.PendingRepair;
import coterie.storage.row.PendingRepair.Reason;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class StateLogTest {

    private static final NodeId PEER = new NodeId("n2");
    private static final Pattern OMITTED = Pattern.compile("changes not logged: (\\d+)");

    private long now;
    private final List<String> lines = new ArrayList<>();
    private final StateLog log = new StateLog(() -> now, lines::add);
    private final RepairLines repair = new RepairLines(new NodeId("n1"), log);

    @Test
    void everyChangeIsWrittenOrCountedWithinTheRateLimit() {
        for (int seed = 0; seed < 100; seed++) {
            SplittableRandom random = new SplittableRandom(seed);
            lines.clear();
            now = random.nextLong();
            long start = now;
            StateLog limited = new StateLog(() -> now, lines::add);
            int changes = random.nextInt(1, 200);
            for (int i = 1; i <= changes; i++) {
                now += random.nextLong(1L << random.nextInt(20, 35));
                limited.set("subject", "state " + i);
                limited.set("subject", "state " + i);
                assertThat((long) lines.size())
                        .as("seed %s", seed)
                        .isLessThanOrEqualTo(
                                StateLog.BURST_LINES
                                        + (now - start) / StateLog.LINE_INTERVAL_NANOS);
            }
            now += StateLog.LINE_INTERVAL_NANOS;
            limited.writeDue();

            assertThat(lines.getLast()).as("seed %s", seed).startsWith("state " + changes);
            int omitted =
                    lines.stream()
                            .map(OMITTED::matcher)
                            .flatMap(Matcher::results)
                            .mapToInt(match -> Integer.parseInt(match.group(1)))
                            .sum();
            assertThat(lines).as("seed %s", seed).hasSize(changes - omitted);
        }
    }

    @Test
    void aFlappingSubjectHidesNoOtherAndIsFlushed() {
        for (int i = 0; i <= StateLog.BURST_LINES; i++) {
            log.set("flapping", "state " + i);
        }
        log.set("flapping", "last");
        log.set("other", "news");
        now += 3_000_000_000L;
        log.flush();

        assertThat(lines)
                .hasSize(StateLog.BURST_LINES + 2)
                .endsWith("news", "last (3 s ago) (changes not logged: 1)");
    }

    @Test
    void hintsAreSummedOverShardsAndTheirCountIsWrittenOnceAMinute() {
        for (int count = 1; count <= 4; count++) {
            HintBacklog shard = new HintBacklog(PEER, count, 1, 1);
            repair.observeHints(List.of(shard, shard));
            log.writeDue();
            now += StateLog.DETAIL_INTERVAL_NANOS / 2;
        }
        repair.observeHints(List.of());

        assertThat(lines)
                .containsExactly(
                        "hints for n2 are pending: 2",
                        "hints for n2 are pending: 6",
                        "hints for n2 are drained");
    }

    @Test
    void unverifiedPartitionsAreNamedWithTheirCause() {
        repair.observeRepairs(List.of());
        repair.observeRepairs(repairs(Reason.MISSED_HINT, IntStream.of(3, 8, 9, 9)));
        repair.observeRepairs(repairs(Reason.POSSIBLE_DATA_LOSS, IntStream.range(0, 64)));
        repair.observeRepairs(List.of());

        assertThat(lines)
                .containsExactly(
                        "hints for n2 were dropped, so partitions are unverified: 3, 8-9 (3 in all)",
                        "n1 may lack data, so partitions are unverified: 0-63 (64 in all)",
                        "the partitions with dropped hints for n2 are verified",
                        "the partitions of n1 are verified");
    }

    @Test
    void aLongListOfPartitionsIsCut() {
        repair.observeRepairs(
                repairs(
                        Reason.MISSED_HINT,
                        IntStream.rangeClosed(0, RepairLines.MAX_RANGES).map(i -> 2 * i)));

        assertThat(lines.getLast()).endsWith("60, 62, ... (33 in all)");
    }

    private static List<PendingRepair> repairs(Reason reason, IntStream partitions) {
        return partitions
                .mapToObj(i -> new PendingRepair(PartitionId.of(i), PEER, reason))
                .toList();
    }
}
