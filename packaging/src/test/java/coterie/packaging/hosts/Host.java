package coterie.packaging.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.ZoneOffset.UTC;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.manual.Example;
import coterie.ring.await.Await;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Runs Bash scripts on a machine, and logs them with their output.
 *
 * @param entry the command that enters the machine
 * @param prelude what runs before each script
 */
record Host(List<String> entry, String prelude) {

    /** Long enough to download a system, or to build Coterie. */
    private static final Duration LIMIT = Duration.ofMinutes(30);

    private static final File NO_INPUT = new File("/dev/null");

    /** The machine that runs the tests. */
    static Host local() {
        return new Host(List.of(), "");
    }

    Host with(String commands) {
        return new Host(entry, prelude + commands + "\n");
    }

    Host in(Path directory) {
        return with("cd '" + directory + "'");
    }

    /** Returns this machine with the user's login environment and home directory. */
    Host as(String user) {
        Stream<String> login = Stream.of("runuser", "-u", user, "--");
        return new Host(Stream.concat(entry.stream(), login).toList(), "cd\n");
    }

    /** Asserts that the script exits with 0, and returns its output and errors. */
    String run(String script) {
        return start(script, NO_INPUT).finish();
    }

    /** Also compares the output with the manual's. */
    void run(Example example) {
        assertThat(run(example.commands())).matches(Example.pattern(example.output()));
    }

    /** Repeats the command until it succeeds. */
    void await(String condition) {
        run(
                "until { %s; } >/dev/null 2>&1; do ((SECONDS < %s)) || { %1$s; break; }; sleep 0.5; done"
                        .formatted(condition, Await.LIMIT.toSeconds()));
    }

    /** Returns a command with which the local machine can pipe data into a script on this one. */
    String pipeTo(String script) {
        return command(script).stream()
                .map(word -> "'" + word.replace("'", "'\\''") + "'")
                .collect(Collectors.joining(" "));
    }

    private List<String> command(String script) {
        return Stream.concat(entry.stream(), Stream.of("bash", "-ec", prelude + script)).toList();
    }

    void copy(Path file, String target) {
        start("install -D -m 644 /dev/stdin " + target, file.toFile()).finish();
    }

    Running start(String script) {
        return start(script, NO_INPUT);
    }

    private Running start(String script, File input) {
        try {
            // A daemon that the script starts would keep a pipe open.
            Path output = Files.createTempFile("coterie-host", ".log");
            Process process =
                    new ProcessBuilder(command(script))
                            .redirectInput(input)
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile())
                            .start();
            System.err.println(LocalTime.now(UTC) + " $ " + script.strip());
            return new Running(script, process, output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    record Running(String script, Process process, Path outputFile) {

        String output() {
            try {
                return new String(Files.readAllBytes(outputFile), UTF_8).strip();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        String finish() {
            try {
                boolean hasEnded = process.waitFor(LIMIT.toSeconds(), TimeUnit.SECONDS);
                String output = output();
                assertThat(hasEnded && process.exitValue() == 0)
                        .withFailMessage("%s%nfailed (%s):%n%s", script, process, output)
                        .isTrue();
                return output;
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } finally {
                kill();
            }
        }

        /** Ends the script if it still runs, and logs its output once. */
        void kill() {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            int _ = Await.exitStatus(process.destroyForcibly());
            if (Files.exists(outputFile)) {
                System.err.println(output());
                boolean _ = outputFile.toFile().delete();
            }
        }
    }
}
