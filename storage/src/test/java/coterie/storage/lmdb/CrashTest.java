package coterie.storage.lmdb;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.codec.VersionCodec;
import coterie.storage.core.runtime.Durability;
import coterie.storage.version.CausalContext;
import coterie.storage.version.Dot;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills a writing process and restarts it on the same directory, and checks which writes
 * it recovers.
 */
final class CrashTest {

    private static final long SEED = Long.getLong("seeds.first", 20_261_121);

    @TempDir Path directory;

    /**
     * An acknowledged write, with its shard and that shard's number of commits since it started.
     */
    private record AcknowledgedWrite(String shard, String key, Dot dot, long commits) {}

    private final Map<String, CausalContext> supersededByKey = new HashMap<>();
    private final Set<Dot> issuedDots = new HashSet<>();
    private final Set<String> incarnations = new HashSet<>();

    /** Acknowledged writes that have survived a restart, and must survive all later restarts. */
    private final List<AcknowledgedWrite> recoveredWrites = new ArrayList<>();

    /** The acknowledged writes of the process that was killed last. */
    private final List<AcknowledgedWrite> lastRunWrites = new ArrayList<>();

    private final Map<String, Long> maxCommitsByShard = new HashMap<>();
    private final Map<String, Long> recoveredSequences = new HashMap<>();
    private final Map<String, Siblings> records = new HashMap<>();
    private final Map<String, Siblings> hints = new HashMap<>();
    private int lostWrites;
    private boolean isCompacting;
    private int interruptedCompactions;

    @Test
    @Tag("ci")
    void noAcknowledgedWriteIsLostAndNoDotIssuedTwiceInCrashes() throws Exception {
        crashRepeatedly(6, Durability.SYNC);
    }

    @Test
    @Tag("ci")
    void noAcknowledgedWriteIsLostInCrashesDuringCompactions() throws Exception {
        isCompacting = true;
        crashRepeatedly(12, Durability.SYNC);
        assertThat(interruptedCompactions).isPositive();
    }

    @Test
    @Tag("long")
    @Tag("storage-crashes")
    void noAcknowledgedWriteIsLostAndNoDotIssuedTwiceInManyCrashes() throws Exception {
        crashRepeatedly(Integer.getInteger("crashes", 200), Durability.SYNC);
    }

    @Test
    @Tag("long")
    @Tag("storage-crashes")
    void asyncDurabilityLosesOnlyWritesAfterLastCommitInManyCrashes() throws Exception {
        crashRepeatedly(20, Durability.ASYNC);
    }

    @Test
    @Tag("ci")
    void asyncDurabilityLosesOnlyWritesAfterLastCommit() throws Exception {
        crashRepeatedly(3, Durability.ASYNC);
    }

    private void crashRepeatedly(int rounds, Durability durability) throws Exception {
        Random random = new Random(SEED);
        for (int round = 0; round <= rounds; round++) {
            String seed = Long.toString(random.nextLong());
            try (ChildProcess child =
                    new ChildProcess(
                            CrashingWriter.class,
                            Map.of(),
                            directory.toString(),
                            seed,
                            durability.name(),
                            Boolean.toString(isCompacting))) {
                child.await("ready"::equals);
                List<String> lines = child.lines();
                parseRecoveredState(lines.subList(0, lines.indexOf("ready")));
                checkRecovery(durability);
                child.awaitLineCount(child.lineCount() + random.nextInt(1, 900));
                child.kill();
                try (Stream<Path> files = Files.walk(directory)) {
                    if (files.anyMatch(file -> file.endsWith(Compaction.DIRECTORY_NAME))) {
                        interruptedCompactions++;
                    }
                }
                lines = child.lines();
                parseWrites(lines.subList(lines.indexOf("ready") + 1, lines.size()));
            }
        }
        assertThat(hints).as("hints").isNotEmpty();
        assertThat(recoveredWrites.size()).as("total recovered writes").isGreaterThan(10 * rounds);
        System.getLogger(CrashTest.class.getName())
                .log(
                        System.Logger.Level.INFO,
                        recoveredWrites.size()
                                + " acknowledged writes found, "
                                + lostWrites
                                + " lost");
    }

    private void parseWrites(List<String> lines) throws MalformedException {
        lastRunWrites.clear();
        maxCommitsByShard.clear();
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            switch (words[0]) {
                case "supersedes" ->
                        supersededByKey.merge(words[1], context(words[2]), CausalContext::join);
                case "issued" ->
                        assertThat(issuedDots.add(dot(words[2])))
                                .as("dot must not be reissued: " + line)
                                .isTrue();
                case "durable" -> {
                    long commits = Long.parseLong(words[2]);
                    maxCommitsByShard.merge(words[1], commits, Math::max);
                    lastRunWrites.add(
                            new AcknowledgedWrite(words[1], words[3], dot(words[4]), commits));
                }
                default -> throw new AssertionError(line);
            }
        }
    }

    private void parseRecoveredState(List<String> lines) throws MalformedException {
        records.clear();
        hints.clear();
        for (String line : lines) {
            String[] words = line.split(" ", -1);
            if (words[0].equals("incarnation")) {
                assertThat(incarnations.add(words[2]))
                        .as("a new incarnation after a crash")
                        .isTrue();
                recoveredSequences.put(words[1], Long.parseLong(words[3]));
            } else if (words[0].equals("hint")) {
                hints.put(words[1], siblings(words[2]));
            } else {
                records.put(words[1], siblings(words[2]));
            }
        }
    }

    private void checkRecovery(Durability durability) {
        checkHints();
        assertThat(recoveredWrites).allMatch(this::isRecovered);
        for (AcknowledgedWrite write : lastRunWrites) {
            if (isRecovered(write)) {
                recoveredWrites.add(write);
            } else {
                assertThat(durability).as("%s is lost", write).isEqualTo(Durability.ASYNC);
                assertThat(write.commits())
                        .as("%s is lost, though a later commit was seen", write)
                        .isGreaterThanOrEqualTo(maxCommitsByShard.get(write.shard()));
                if (issuedDots.contains(write.dot())) {
                    assertThat(write.dot().counter())
                            .as("%s is lost, though a later dot is not", write)
                            .isGreaterThan(recoveredSequences.get(write.shard()));
                }
                lostWrites++;
            }
        }
    }

    /** A write and its hint must be recovered together or not at all. */
    private void checkHints() {
        for (Map.Entry<String, Siblings> hint : hints.entrySet()) {
            CausalContext local = records.getOrDefault(hint.getKey(), Siblings.NONE).context();
            assertThat(hint.getValue().context().join(local))
                    .as("the hint of %s", hint)
                    .isEqualTo(local);
        }
        for (Map.Entry<String, Siblings> local : records.entrySet()) {
            if (CrashingWriter.isHinted(local.getKey())) {
                CausalContext hinted = hints.getOrDefault(local.getKey(), Siblings.NONE).context();
                local.getValue().values().stream()
                        .map(Sibling::dot)
                        .filter(issuedDots::contains)
                        .forEach(dot -> assertThat(hinted.covers(dot)).as("%s", local).isTrue());
            }
        }
    }

    private boolean isRecovered(AcknowledgedWrite write) {
        Siblings siblings = records.getOrDefault(write.key(), Siblings.NONE);
        if (siblings.values().stream().anyMatch(sibling -> sibling.dot().equals(write.dot()))) {
            return true;
        }
        return siblings.context().covers(write.dot())
                && supersededByKey
                        .getOrDefault(write.key(), CausalContext.EMPTY)
                        .covers(write.dot());
    }

    private static Dot dot(String hex) throws MalformedException {
        CausalContext context = context(hex);
        return context.vector().isEmpty()
                ? context.singleDots().getFirst()
                : context.vector().getFirst();
    }

    private static CausalContext context(String hex) throws MalformedException {
        return VersionCodec.decodeContext(new Input(HexFormat.of().parseHex(hex)));
    }

    private static Siblings siblings(String hex) throws MalformedException {
        return VersionCodec.decodeSiblings(new Input(HexFormat.of().parseHex(hex)));
    }
}
