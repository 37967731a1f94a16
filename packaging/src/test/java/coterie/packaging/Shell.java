package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Runs scripts in a directory, with only the given environment variables. */
record Shell(Path dir, Map<String, String> environment) {

    static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    static final Path PACKAGING_DIRECTORY = ROOT.resolve("packaging");
    static final String VERSION = System.getProperty("coterie.version");

    Shell(Path dir) {
        this(
                dir,
                Map.of(
                        "PATH",
                        System.getenv("PATH") + ":/usr/sbin:/sbin",
                        "JAVA_HOME",
                        System.getProperty("java.home"),
                        "COTERIE_JAVA_OPTS",
                        "-XX:TieredStopAtLevel=1",
                        "COTERIE_PREPARE",
                        "no",
                        "SOURCES",
                        PACKAGING_DIRECTORY.toString(),
                        "VERSION",
                        VERSION));
    }

    Shell with(String name, Object value) {
        Map<String, String> extended = new HashMap<>(environment);
        extended.put(name, value.toString());
        return new Shell(dir, extended);
    }

    /** Returns a shell whose PATH is the new directory {@code bin}, with only these programs. */
    Shell withOnlyPrograms(String names) throws IOException, InterruptedException {
        with("NAMES", names)
                .run(
                        """
                        mkdir bin
                        for name in $NAMES; do
                            printf '#!/bin/sh\\nexec "%s" "$@"' "$(command -v $name)" >bin/$name
                        done
                        chmod +x bin/*
                        """);
        return with("PATH", dir.resolve("bin"));
    }

    Process start(String script) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder("/bin/sh", "-ec", script)
                        .directory(dir.toFile())
                        .redirectErrorStream(true);
        builder.environment().clear();
        builder.environment().putAll(environment);
        return builder.start();
    }

    /** Asserts that the script exits with 0, and returns its output. */
    String run(String script) throws IOException, InterruptedException {
        Process process = start(script);
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s%n%s", script, output).isZero();
        return output;
    }

    /** Skips the test if a program is missing. */
    void assumeInstalled(String program) throws IOException, InterruptedException {
        assumeTrue(start("command -v " + program).waitFor() == 0, program + " is not installed");
    }
}
