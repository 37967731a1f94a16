package coterie.junit;

import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/** Runs the launcher and the server that this jar contains, from a temporary directory. */
final class BundledServer {

    /**
     * The shell deletes the directory, because it outlives a test JVM that is killed. The trap lets
     * it survive a signal to the process group, such as Ctrl-C, and a closed log.
     */
    private static final String SCRIPT =
            "trap : HUP INT PIPE TERM; sh \"$0/coterie\" \"$@\"; rm -rf \"$0\"";

    /** Tests are short, so a fast start matters more than peak throughput. */
    private static final String JVM_FLAGS =
            "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms256m -Xmx1g";

    private BundledServer() {}

    /** Returns the shell whose child runs the command. When it exits, all files are deleted. */
    static Process launch(List<String> arguments) throws IOException {
        if (System.getProperty("os.name", "").startsWith("Windows")) {
            throw new IllegalStateException("on Windows, run tests with a Coterie cluster in WSL");
        }
        Path directory = Files.createTempDirectory("coterie-junit-").toAbsolutePath();
        try {
            unpack(directory);
            List<String> command =
                    new ArrayList<>(List.of("/bin/sh", "-c", SCRIPT, directory.toString()));
            command.addAll(arguments);
            ProcessBuilder builder = new ProcessBuilder(command);
            configure(builder.environment(), directory);
            return builder.start();
        } catch (IOException | RuntimeException e) {
            try (Stream<Path> files = Files.walk(directory)) {
                files.sorted(Comparator.reverseOrder()).forEach(file -> file.toFile().delete());
            }
            throw e;
        }
    }

    private static void unpack(Path directory) throws IOException {
        InputStream resource = BundledServer.class.getResourceAsStream("server.zip");
        if (resource == null) {
            throw new IllegalStateException(
                    "server.zip is missing: build coterie-junit with mvn package");
        }
        try (ZipInputStream zip = new ZipInputStream(new BufferedInputStream(resource))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (entry.isDirectory()) {
                    Files.createDirectories(directory.resolve(entry.getName()));
                } else {
                    Files.copy(zip, directory.resolve(entry.getName()));
                }
            }
        }
    }

    private static void configure(Map<String, String> environment, Path directory) {
        // These are meant for the application, or for another cluster.
        environment
                .keySet()
                .removeIf(name -> name.startsWith("COTERIE_") && !name.equals("COTERIE_JAVA_OPTS"));
        environment.remove("JAVA_TOOL_OPTIONS");
        environment.remove("_JAVA_OPTIONS");

        environment.put("COTERIE_PREPARE", "no");
        // The data and the unpacked native libraries go to java.io.tmpdir.
        environment.put("JDK_JAVA_OPTIONS", JVM_FLAGS + " \"-Djava.io.tmpdir=" + directory + "\"");
        environment.put("JAVA_HOME", System.getProperty("java.home"));
    }
}
