package coterie.storage.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.PartitionId;
import coterie.storage.ShardMap;
import coterie.storage.core.Engine;
import coterie.storage.core.Salvage;
import coterie.storage.row.PendingRepair;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Damages the files of one of two shards, and checks that nothing wrong is read from them. The
 * shards run in a child process, because LMDB may abort it.
 */
final class FileDamageTest {

    /** Where the damage was noticed. */
    private enum Outcome {
        HARMLESS,
        CORRUPT_VALUE,
        LOST_LOG,
        AT_START,
        BY_SCRUB,
        BY_READ,
        BY_WRITE,
        AFTER_ONE_CRASH,
        AFTER_TWO_CRASHES
    }

    /** What the salvage could not save. */
    private enum Loss {
        NOT_SALVAGED,
        NOTHING,
        /** At most a tenth. */
        FEW_ROWS,
        MANY_ROWS
    }

    private final Map<Loss, List<String>> damagesByLoss = new EnumMap<>(Loss.class);

    /** A write can crash the process, and so can its first replay. */
    private static final int MAX_CRASHES = 2;

    @TempDir Path directory;

    @Test
    @Tag("ci")
    void noDamageIsReadAsDataOrCausesACrashLoop() throws Exception {
        runCases(30, Set.of(Outcome.HARMLESS, Outcome.AT_START, Outcome.BY_SCRUB));

        assertThat(damagesByLoss).containsKeys(Loss.NOTHING, Loss.FEW_ROWS);
    }

    @Test
    @Tag("long")
    @Tag("disk-damage")
    void noneOfManyDamagesIsReadAsDataOrCausesACrashLoop() throws Exception {
        Map<Outcome, Integer> outcomes =
                runCases(
                        Integer.getInteger("damages", 1_000),
                        Set.of(Outcome.CORRUPT_VALUE, Outcome.LOST_LOG, Outcome.BY_READ));

        Files.writeString(
                Path.of("target", "disk-damage.txt"), outcomes + "\n" + damagesByLoss + "\n");
    }

    /** The other meta page describes the tables one transaction earlier, perhaps within a flush. */
    @Test
    @Tag("ci")
    void aDestroyedMetaPageCostsNoRowThatTheLogStillHas() throws Exception {
        createImages();
        try (ChildProcess child = startChild()) {
            for (String image : List.of("killed", "stopped")) {
                for (int page = 0; page < 2; page++) {
                    Path damaged =
                            SampleDirectory.copy(
                                    directory.resolve(image), directory.resolve("damaged"));
                    Path file = damaged.resolve("shard-0").resolve(LmdbTables.FILE_NAME);
                    byte[] bytes = Files.readAllBytes(file);
                    Arrays.fill(bytes, page * 4_096, (page + 1) * 4_096, (byte) 0);
                    Files.write(file, bytes);

                    assertThat(ask(child, "0 false false"))
                            .as("%s, page %s", image, page)
                            .isEqualTo(Outcome.AT_START + " " + Loss.NOTHING);
                }
            }
        }
    }

    /**
     * Runs at least this many cases. What a seed hits depends on the layout of the files, so
     * further cases follow until each of the required outcomes has occurred.
     */
    private Map<Outcome, Integer> runCases(int count, Set<Outcome> required) throws Exception {
        createImages();
        Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
        ChildProcess child = startChild();
        try {
            long firstSeed = Long.getLong("seeds.first", 1);
            for (long seed = firstSeed;
                    seed < firstSeed + count || !outcomes.keySet().containsAll(required);
                    seed++) {
                assertThat(seed - firstSeed)
                        .as("%s lacks one of %s", outcomes, required)
                        .isLessThan(count + 150);
                SplittableRandom random = new SplittableRandom(seed);
                int shard = random.nextInt(SampleDirectory.SHARDS);
                boolean isKilled = random.nextBoolean();
                Path damaged =
                        SampleDirectory.copy(
                                directory.resolve(isKilled ? "killed" : "stopped"),
                                directory.resolve("damaged"));
                String damage =
                        "seed "
                                + seed
                                + ": "
                                + FileDamage.inflict(
                                        damaged.resolve("shard-" + shard),
                                        directory.resolve("older/shard-" + shard),
                                        random);
                boolean isScrubFirst = random.nextBoolean();
                String command = shard + " " + isScrubFirst + " " + random.nextBoolean();
                String reply = ask(child, command);
                int crashes = 0;
                for (; reply == null && crashes < MAX_CRASHES; crashes++) {
                    // A replay of the log precedes any scrub.
                    assertThat(isScrubFirst && !isKilled)
                            .as("%s, crashed despite a scrub", damage)
                            .isFalse();
                    child.close();
                    child = startChild();
                    reply = ask(child, command);
                }
                assertThat(reply).as(damage).matches("[A-Z_]+ [A-Z_]+");
                String[] words = Objects.requireNonNull(reply).split(" ", -1);
                damagesByLoss
                        .computeIfAbsent(Loss.valueOf(words[1]), _ -> new ArrayList<>())
                        .add(damage);
                reply = words[0];
                if (crashes > 0) {
                    assertThat(reply)
                            .as("%s, after a crash", damage)
                            .isEqualTo(Outcome.AT_START.name());
                    reply =
                            (crashes == 1 ? Outcome.AFTER_ONE_CRASH : Outcome.AFTER_TWO_CRASHES)
                                    .name();
                }

                outcomes.merge(Outcome.valueOf(reply), 1, Integer::sum);
            }
        } finally {
            child.close();
        }
        return outcomes;
    }

    private void createImages() throws IOException {
        SplittableRandom random = new SplittableRandom(0);
        Path path = directory.resolve("stopped");
        SampleDirectory sample = new SampleDirectory(path);
        for (int shard = 0; shard < SampleDirectory.SHARDS; shard++) {
            sample.scrub(shard);
            assertThat(sample.engine(shard).hasAllChecksums()).isTrue();
        }
        sample.write(1, random);
        for (int round = 0; round < 4; round++) {
            sample.write(7, random);
            sample.flush();
            if (round == 1) {
                SampleDirectory.copy(path, directory.resolve("older"));
            }
        }
        sample.write(5, random);
        sample.kill();
        SampleDirectory.copy(path, directory.resolve("killed"));
        new SampleDirectory(path).shutDown();
    }

    private ChildProcess startChild() throws IOException {
        return new ChildProcess(
                Child.class,
                Map.of(
                        "JAVA_TOOL_OPTIONS",
                        "-XX:+SuppressFatalErrorMessage -XX:-CreateCoredumpOnCrash"),
                directory.toString());
    }

    /** Returns null if the child ends without a reply. */
    private static @Nullable String ask(ChildProcess child, String command) throws Exception {
        int replies = child.lineCount();
        child.send(command);
        child.awaitLineCount(replies + 1);
        return child.lineCount() == replies ? null : child.lines().get(replies);
    }

    /**
     * Opens the damaged directory for each line of input, and prints the outcome or the failure.
     */
    static final class Child {

        private Child() {}

        @SuppressWarnings("CatchingUnchecked") // the parent reports the failure
        public static void main(String[] arguments) throws IOException {
            Path root = Path.of(arguments[0]);
            SampleDirectory intact =
                    new SampleDirectory(
                            SampleDirectory.copy(root.resolve("stopped"), root.resolve("intact")));
            List<Map<String, Object>> expected =
                    List.of(intact.readAll(0, true), intact.readAll(1, true));
            expected.forEach(
                    results -> assertThat(results).doesNotContainValue(SampleDirectory.CORRUPT));
            intact.kill();
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] words = line.split(" ", -1);
                int shard = Integer.parseInt(words[0]);
                try {
                    SampleDirectory sample = new SampleDirectory(root.resolve("damaged"));
                    Outcome outcome =
                            check(
                                    sample,
                                    shard,
                                    expected.get(shard),
                                    Boolean.parseBoolean(words[1]),
                                    Boolean.parseBoolean(words[2]));
                    assertThat(sample.engine(1 - shard).isStopped()).isFalse();
                    boolean wasStopped = sample.engine(shard).isStopped();
                    sample.kill();
                    SampleDirectory restarted = new SampleDirectory(root.resolve("damaged"));
                    assertThat(restarted.engine(shard).corruption() != null)
                            .as("corrupt after %s and a restart", outcome)
                            .isEqualTo(wasStopped);
                    Salvage.Result salvaged =
                            wasStopped && !Files.exists(root.resolve("damaged/written"))
                                    ? restarted.salvage(shard)
                                    : null;
                    restarted.kill();
                    Loss loss =
                            salvaged == null
                                    ? Loss.NOT_SALVAGED
                                    : checkSalvage(root, shard, salvaged, expected.get(shard));
                    System.out.println(outcome + " " + loss);
                } catch (Throwable e) {
                    System.getLogger("test").log(System.Logger.Level.ERROR, line, e);
                    System.out.println(e.toString().replace('\n', ' '));
                }
            }
        }

        /** Each row is right, known to be corrupt, or in a partition that is reported as lost. */
        private static Loss checkSalvage(
                Path root, int shard, Salvage.Result salvaged, Map<String, Object> expected)
                throws IOException {
            SampleDirectory sample = new SampleDirectory(root.resolve("damaged"));
            sample.scrub(shard);
            assertThat(sample.engine(shard).corruption()).isNull();
            Map<String, Object> results = sample.readAll(shard, true);
            // A lost hint can belong to any partition, and costs no record.
            boolean comparesAll =
                    SampleDirectory.PARTITIONER.all().stream()
                            .filter(partition ->
                                    new ShardMap(SampleDirectory.SHARDS).shardOf(partition)
                                            == shard)
                            .map(PendingRepair::withUnknownPeer)
                            .allMatch(sample.engine(shard).pendingRepairs().keySet()::contains);
            sample.kill();
            int lost = 0;
            Set<String> names = new TreeSet<>(expected.keySet());
            names.addAll(results.keySet());
            names.removeIf(name -> !name.matches("(RECORDS|REGISTERS|HINTS) .*"));
            for (String name : names) {
                Object row = results.get(name);
                if (row == null) {
                    lost++;
                    assertThat(name.startsWith("HINTS") ? comparesAll : isReported(name, salvaged))
                            .as("%s is lost silently", name)
                            .isTrue();
                } else if (!row.equals(expected.get(name))) {
                    lost++;
                    assertThat(row).as(name).isEqualTo(SampleDirectory.CORRUPT);
                }
            }
            if (lost == 0) {
                expected.forEach((name, result) -> {
                    if (name.matches("(listing|LISTING|REGISTER_LISTING|HINT_ORDER|EXPIRIES) .*")) {
                        assertThat(results.get(name)).as(name).isEqualTo(result);
                    }
                });
            }
            if (lost > names.size() / 10) {
                return Loss.MANY_ROWS;
            }
            return lost == 0 ? Loss.NOTHING : Loss.FEW_ROWS;
        }

        private static boolean isReported(String row, Salvage.Result salvaged) {
            String[] name = row.split(" ", -1);

            PartitionId partition = PartitionId.of(Integer.parseInt(name[1].substring(0, 4), 16));
            return (name[0].equals("RECORDS") ? salvaged.lostRecords() : salvaged.lostVotes())
                    .contains(partition);
        }

        private static Outcome check(
                SampleDirectory sample,
                int shard,
                Map<String, Object> expected,
                boolean isScrubFirst,
                boolean isBackupFirst)
                throws IOException {
            Engine engine = sample.engine(shard);
            if (engine.corruption() != null) {
                assertThat(sample.readAll(shard, true)).isEmpty();
                return Outcome.AT_START;
            }
            if (isScrubFirst) {
                sample.scrub(shard);
            }
            if (engine.corruption() != null) {
                return Outcome.BY_SCRUB;
            }
            if (engine.mayHaveLostData()) {
                return Outcome.LOST_LOG;
            }
            sample.readAll(shard, isBackupFirst)
                    .forEach((read, result) -> {
                        if (!result.equals(SampleDirectory.CORRUPT)
                                && !result.equals(expected.get(read))) {
                            throw new AssertionError("wrong result for " + read);
                        }
                    });
            if (engine.corruption() != null) {
                assertThat(isScrubFirst).as("the scrub has missed the damage").isFalse();
                return Outcome.BY_READ;
            }
            sample.markWritten();
            sample.write(11, new SplittableRandom(shard));
            sample.flush();
            if (engine.corruption() != null) {
                return Outcome.BY_WRITE;
            }
            sample.scrub(shard);
            if (engine.corruption() != null) {
                return Outcome.BY_SCRUB;
            }
            return engine.statistics().corruptRecords() > 0
                    ? Outcome.CORRUPT_VALUE
                    : Outcome.HARMLESS;
        }
    }
}
