package coterie.cli.testkit;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.await.Await;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.spi.ToolProvider;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Creates an AOT cache of the classes that nodes and commands load, as the launcher does. The CI
 * tier starts hundreds of processes, and the cache saves much of their start-up time. The default
 * tier starts too few for it to pay off. Processes also run without it.
 */
public final class ArchivedClasses {

    private static final boolean IS_ENABLED = Boolean.getBoolean("tests.class.archive");
    private static final Path DIRECTORY = Path.of("target", "archived-classes").toAbsolutePath();

    private static final String CLASS_PATH_PROPERTY = "tests.class.path";
    private static final String ORIGINAL_CLASS_PATH =
            System.getProperty(CLASS_PATH_PROPERTY, System.getProperty("java.class.path"));

    /** With this option, a child JVM that runs tests finds the same archive. */
    public static final String SHARING_OPTION =
            "-D" + CLASS_PATH_PROPERTY + "=" + ORIGINAL_CLASS_PATH;

    private static final List<Path> CLASS_PATH_ENTRIES =
            Stream.of(ORIGINAL_CLASS_PATH.split(File.pathSeparator, 0)).map(Path::of).toList();

    public static final String CLASS_PATH =
            CLASS_PATH_ENTRIES.stream()
                    .map(entry -> (IS_ENABLED ? jar(entry) : entry).toString())
                    .collect(Collectors.joining(File.pathSeparator));

    /** The archive file. A JVM with a different class path or garbage collector ignores it. */
    public static final Path ARCHIVE = DIRECTORY.resolve("classes.aot");

    /**
     * For a JVM that runs for only seconds. Only Linux has the flag for huge pages. The JVM neither
     * relocates the cache, nor compiles all methods that the training used.
     */
    public static final List<String> QUICK_START_FLAGS =
            List.of(
                    "-XX:+UseSerialGC",
                    "-XX:TieredStopAtLevel=1",
                    "-XX:CompileThresholdScaling=4",
                    "-XX:+UnlockDiagnosticVMOptions",
                    "-XX:ArchiveRelocationMode=0",
                    "-XX:-AOTReplayTraining",
                    "-XX:+IgnoreUnrecognizedVMOptions",
                    "-XX:+UseTransparentHugePages");

    static {
        try {
            if (IS_ENABLED) {
                createIfOutdated();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ArchivedClasses() {}

    /** The command line of a JVM that starts quickly, up to the main class. */
    public static List<String> javaCommand() {
        return javaCommand(IS_ENABLED ? "-XX:AOTCache=" + ARCHIVE : "-Xshare:auto");
    }

    private static List<String> javaCommand(String archiveFlag) {
        List<String> command =
                new ArrayList<>(
                        List.of(
                                ProcessHandle.current().info().command().orElseThrow(),
                                "--add-opens=java.base/java.nio=ALL-UNNAMED",
                                "--add-exports=java.base/sun.nio.ch=ALL-UNNAMED",
                                "--enable-native-access=ALL-UNNAMED",
                                "--sun-misc-unsafe-memory-access=allow",
                                "-Xmx256m",
                                "-XX:-UseBASE64Intrinsics",
                                "-Xlog:disable",
                                "-Xlog:all=error,cds*=off,aot*=off:stderr",
                                archiveFlag,
                                "-cp",
                                CLASS_PATH));
        command.addAll(1, QUICK_START_FLAGS);
        return List.copyOf(command);
    }

    /** Directories are packed, because the JVM archives only classes that come from jars. */
    private static Path jar(Path entry) {
        return Files.isDirectory(entry)
                ? DIRECTORY.resolve(CLASS_PATH_ENTRIES.indexOf(entry) + ".jar")
                : entry;
    }

    /** All JVMs that run tests share one archive: the first creates it, and the others wait. */
    private static void createIfOutdated() throws IOException {
        Path stamp = Files.createDirectories(DIRECTORY).resolve("stamp");
        try (FileChannel lockFile = FileChannel.open(DIRECTORY.resolve("lock"), CREATE, WRITE);
                FileLock _ = lockFile.lock()) {
            String current = CLASS_PATH + "\n" + Runtime.version() + "\n" + lastModifiedMillis();
            if (!Files.exists(stamp) || !Files.readString(stamp).equals(current)) {
                Files.deleteIfExists(stamp);
                CLASS_PATH_ENTRIES.stream()
                        .filter(Files::isDirectory)
                        .forEach(ArchivedClasses::pack);
                train();
                Files.writeString(stamp, current);
            }
        }
    }

    private static long lastModifiedMillis() throws IOException {
        long last = 0;
        for (Path entry : CLASS_PATH_ENTRIES.stream().filter(Files::exists).toList()) {
            try (Stream<Path> files = Files.walk(entry)) {
                last =
                        files.mapToLong(file -> file.toFile().lastModified())
                                .reduce(last, Math::max);
            }
        }
        return last;
    }

    private static void pack(Path classes) {
        String[] arguments = {"-c0f", jar(classes).toString(), "-C", classes.toString(), "."};
        int status =
                ToolProvider.findFirst("jar").orElseThrow().run(System.out, System.err, arguments);
        assertThat(status).as("packing %s", classes).isZero();
    }

    private static void train() throws IOException {
        Path log = DIRECTORY.resolve("training.log");
        Path data = Files.createTempDirectory(DIRECTORY, "training");
        List<String> command = new ArrayList<>(javaCommand("-XX:AOTCacheOutput=" + ARCHIVE));
        command.add(LongTimeouts.JAVA_OPTION);
        command.addAll(List.of(ArchiveTraining.class.getName(), data.toString()));
        Files.deleteIfExists(ARCHIVE);
        Process training =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        training.onExit()
                .completeOnTimeout(training, Await.LIMIT_MILLIS, TimeUnit.MILLISECONDS)
                .join();
        if (training.destroyForcibly().onExit().join().exitValue() != 0) {
            Files.deleteIfExists(ARCHIVE);
            System.out.println("Continuing without a class archive; see " + log);
        }
        try (Stream<Path> files = Files.walk(data)) {
            for (Path file : files.toList().reversed()) {
                Files.delete(file);
            }
        }
    }
}
