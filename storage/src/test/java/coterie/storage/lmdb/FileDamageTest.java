package coterie.storage.lmdb;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.storage.core.Engine;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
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

    /** A write can crash the process, and so can its first replay. */
    private static final int MAX_CRASHES = 2;

    @TempDir Path directory;

    @Test
    @Tag("ci")
    void noDamageIsReadAsDataOrCausesACrashLoop() throws Exception {
        assertThat(runCases(30)).containsKeys(Outcome.HARMLESS, Outcome.AT_START, Outcome.BY_SCRUB);
    }

    @Test
    @Tag("long")
    @Tag("disk-damage")
    void noneOfManyDamagesIsReadAsDataOrCausesACrashLoop() throws Exception {
        Map<Outcome, Integer> outcomes = runCases(Integer.getInteger("damages", 1_000));

        Files.writeString(Path.of("target", "disk-damage.txt"), outcomes + "\n");
        assertThat(outcomes).containsKeys(Outcome.CORRUPT_VALUE, Outcome.LOST_LOG, Outcome.BY_READ);
    }

    private Map<Outcome, Integer> runCases(int count) throws Exception {
        createImages();
        Map<Outcome, Integer> outcomes = new EnumMap<>(Outcome.class);
        ChildProcess child = startChild();
        try {
            long firstSeed = Long.getLong("seeds.first", 1);
            for (long seed = firstSeed; seed < firstSeed + count; seed++) {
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
                if (crashes > 0) {
                    assertThat(reply)
                            .as("%s, after a crash", damage)
                            .isEqualTo(Outcome.AT_START.name());
                    reply =
                            (crashes == 1 ? Outcome.AFTER_ONE_CRASH : Outcome.AFTER_TWO_CRASHES)
                                    .name();
                }
                assertThat(reply).as(damage).matches("[A-Z_]+");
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
                    restarted.kill();
                    System.out.println(outcome);
                } catch (Throwable e) {
                    System.getLogger("test").log(System.Logger.Level.ERROR, line, e);
                    System.out.println(e.toString().replace('\n', ' '));
                }
            }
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
