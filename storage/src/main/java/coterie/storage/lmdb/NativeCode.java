package coterie.storage.lmdb;

import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.Meta;
import org.lmdbjava.TargetName;

/**
 * Extracts the native libraries of LMDB and its Java binding from their jars, and loads them.
 *
 * <p>The files are written to the data directory, which is always writable, and are kept because
 * the disk may be full at the next start. Temporary directories are read-only in many containers,
 * and forbid execution on hardened machines. They are tried only if the data directory also forbids
 * execution or is full, and no files are left in them.
 */
final class NativeCode {

    static final String DIRECTORY_NAME = "native";

    private static final String LMDB = "lmdb.so";

    /** Whether the operator has named LMDB's library, as that of the system. */
    private static final boolean IS_GIVEN =
            System.getProperty(TargetName.LMDB_NATIVE_LIB_PROP) != null;

    private static boolean loaded;

    private NativeCode() {}

    /**
     * Loads it, unless this process has done so, and keeps it for the next start.
     *
     * @throws IOException if neither the data directory nor that for temporary files allows it
     */
    static synchronized void load(Path dataDirectory) throws IOException {
        Path within = dataDirectory.resolve(DIRECTORY_NAME);
        IOException rejection = rejection(within);
        if (rejection != null
                && StorageErrors.isNoSpace(rejection)
                && hasGivenUpReserve(dataDirectory)) {
            rejection = rejection(within);
        }
        if (rejection != null) {
            remove(within);
        }
        if (!loaded) {
            if (rejection == null) {
                loadFrom(within);
            } else {
                loadFromTemporary(rejection);
            }
            loaded = true;
        }
    }

    /** A directory of an earlier version has no library yet. The shard makes its reserve again. */
    private static boolean hasGivenUpReserve(Path dataDirectory) throws IOException {
        return Files.deleteIfExists(
                dataDirectory
                        .resolve(DataDirectory.SHARD_PREFIX + 0)
                        .resolve(DirectorySpace.FILE_NAME));
    }

    private static void loadFromTemporary(IOException rejection) throws IOException {
        Path place;
        try {
            place = Files.createTempDirectory("coterie-native-");
        } catch (IOException e) {
            throw nowhere(rejection, e);
        }
        try {
            IOException second = rejection(place);
            if (second != null) {
                throw nowhere(rejection, second);
            }
            loadFrom(place);
        } finally {
            remove(place);
        }
    }

    private static IOException nowhere(IOException within, IOException temporary) {
        IOException nowhere =
                new IOException(
                        "neither it nor "
                                + System.getProperty("java.io.tmpdir")
                                + " can run LMDB's native code (noexec, read-only or full); choose"
                                + " another directory with COTERIE_JAVA_OPTS=-Djava.io.tmpdir=DIR",
                        within);
        nowhere.addSuppressed(temporary);
        return nowhere;
    }

    private static void loadFrom(Path place) throws IOException {
        Path lmdb = place.resolve(LMDB).toAbsolutePath();
        System.getProperties().putIfAbsent(TargetName.LMDB_NATIVE_LIB_PROP, lmdb.toString());
        System.getProperties().putIfAbsent("jffi.boot.library.path", place.toString());
        try {
            Meta.version();
        } catch (LinkageError e) {
            throw new IOException("LMDB's native code cannot be loaded from " + place, e);
        }
    }

    /**
     * Has the files stand in a directory. Returns why they cannot be loaded from there, or null.
     */
    private static @Nullable IOException rejection(Path place) {
        try {
            Files.createDirectories(place);
            List<Path> files = new ArrayList<>();
            String jffi = jffiName();
            files.add(unpacked(jffi, place.resolve(jffi.substring(jffi.lastIndexOf('/') + 1))));
            if (!IS_GIVEN) {
                files.add(unpacked(lmdbName(), place.resolve(LMDB)));
            }
            for (Path file : files) {
                // The system says of no file that it can be run where the disk is mounted noexec.
                if (!file.toFile().setExecutable(true) || !Files.isExecutable(file)) {
                    return new IOException(file + " cannot be run");
                }
            }
            return null;
        } catch (IOException e) {
            return e;
        }
    }

    /** Writes the file, unless this very code stands there already. */
    private static Path unpacked(String name, Path file) throws IOException {
        byte[] code;
        try (InputStream in = NativeCode.class.getResourceAsStream("/" + name)) {
            if (in == null) {
                throw new FileNotFoundException(
                        "there is no native code for this machine: " + name);
            }
            code = in.readAllBytes();
        }
        if (!Files.exists(file) || !Arrays.equals(code, Files.readAllBytes(file))) {
            // That of another version makes room for this one.
            Files.deleteIfExists(file);
            Path unfinished = file.resolveSibling(file.getFileName() + ".tmp");
            Files.write(unfinished, code);
            Files.move(unfinished, file, StandardCopyOption.ATOMIC_MOVE);
        }
        return file;
    }

    /** The name of what calls LMDB's code on this machine. */
    private static String jffiName() {
        String system = System.getProperty("os.name").split(" ", -1)[0];
        String processor = System.getProperty("os.arch").replace("amd64", "x86_64");
        return system.equals("Mac")
                ? "jni/Darwin/libjffi-1.2.jnilib"
                : "jni/" + processor + "-" + system + "/" + System.mapLibraryName("jffi-1.2");
    }

    /**
     * The name of LMDB's code for this machine. Whoever asks lmdbjava for it has settled that it
     * unpacks the code by itself, so a second copy of its class is asked.
     */
    private static String lmdbName() throws IOException {
        URL jar = TargetName.class.getProtectionDomain().getCodeSource().getLocation();
        try (URLClassLoader apart =
                new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader())) {
            Class<?> names = apart.loadClass(TargetName.class.getName());
            return (String) names.getField("RESOLVED_FILENAME").get(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new IOException("lmdbjava does not say which native code it needs", e);
        }
    }

    private static void remove(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
