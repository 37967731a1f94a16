package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;

/**
 * The classes of this build with an archive of those that a node loads (AppCDS), as the launcher
 * makes one. Tests start hundreds of processes, and it spares each a third of its start.
 */
final class ArchivedClasses {

    private static final Path FOLDER =
            Path.of("target", "archived-classes", System.getProperty("coterie.fork", "fork-1"))
                    .toAbsolutePath();

    static final String CLASS_PATH = jars();

    /** A JVM with another class path or collector passes over it. */
    static final Path ARCHIVE = archive();

    private ArchivedClasses() {}

    /** The command line of a JVM that starts quickly, up to the main class. */
    static List<String> java() {
        return java("-XX:SharedArchiveFile=" + ARCHIVE);
    }

    private static List<String> java(String archiveFlag) {
        return List.of(
                ProcessHandle.current().info().command().orElseThrow(),
                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                "--enable-native-access=ALL-UNNAMED",
                "--sun-misc-unsafe-memory-access=allow",
                "-Xmx256m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Xlog:disable",
                "-Xlog:all=error,cds*=off,aot*=off:stderr",
                archiveFlag,
                "-cp",
                CLASS_PATH);
    }

    /** Folders are packed, since the JVM archives only what comes from jars. */
    private static String jars() {
        List<String> jars = new ArrayList<>();
        for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, 0)) {
            jars.add(Files.isDirectory(Path.of(entry)) ? pack(entry, jars.size()) : entry);
        }
        return String.join(File.pathSeparator, jars);
    }

    private static String pack(String classes, int place) {
        String jar = FOLDER.resolve(place + ".jar").toString();
        int status =
                ToolProvider.findFirst("jar")
                        .orElseThrow()
                        .run(System.out, System.err, "-c0f", jar, "-C", classes, ".");
        assertThat(status).as("packing %s", classes).isZero();
        return jar;
    }

    private static Path archive() {
        Path archive = FOLDER.resolve("classes.jsa");
        Path log = FOLDER.resolve("training.log");
        List<String> command = new ArrayList<>(java("-XX:ArchiveClassesAtExit=" + archive));
        String port = NodeUnderTest.freePorts(3).getFirst().toString();
        command.addAll(List.of("coterie.cli.Main", "dev", "--http-port", port));
        try {
            Files.deleteIfExists(archive);
            Path typed = Files.writeString(FOLDER.resolve("typed.txt"), "status\nquit\n");
            Process training =
                    new ProcessBuilder(command)
                            .redirectInput(typed.toFile())
                            .redirectErrorStream(true)
                            .redirectOutput(log.toFile())
                            .start();
            training.onExit().completeOnTimeout(training, 2, TimeUnit.MINUTES).join();
            training.destroyForcibly();
            assertThat(archive).as(Files.readString(log)).exists();
            return archive;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
