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

    private static final String LMDB_FILE_NAME = "lmdb.so";

    /** Whether the operator has named LMDB's library, as that of the system. */
    private static final boolean HAS_CUSTOM_LMDB_LIBRARY =
            System.getProperty(TargetName.LMDB_NATIVE_LIB_PROP) != null;

    private static boolean loaded;

    private NativeCode() {}

    /**
     * Loads it, unless this process has done so, and keeps it for the next start.
     *
     * @throws IOException if neither the data directory nor that for temporary files allows it
     */
    static synchronized void load(Path dataDirectory) throws IOException {
        Path nativeDirectory = dataDirectory.resolve(DIRECTORY_NAME);
        IOException failure = tryExtractLibraries(nativeDirectory);
        if (failure != null
                && StorageErrors.isNoSpace(failure)
                && releaseDiskReserve(dataDirectory)) {
            failure = tryExtractLibraries(nativeDirectory);
        }
        if (failure != null) {
            deleteRecursively(nativeDirectory);
        }
        if (!loaded) {
            if (failure == null) {
                loadFrom(nativeDirectory);
            } else {
                loadFromTemporary(failure);
            }
            loaded = true;
        }
    }

    /** A directory of an earlier version has no library yet. The shard makes its reserve again. */
    private static boolean releaseDiskReserve(Path dataDirectory) throws IOException {
        return Files.deleteIfExists(
                dataDirectory
                        .resolve(DataDirectory.SHARD_PREFIX + 0)
                        .resolve(DirectorySpace.FILE_NAME));
    }

    private static void loadFromTemporary(IOException failure) throws IOException {
        Path directory;
        try {
            directory = Files.createTempDirectory("coterie-native-");
        } catch (IOException e) {
            throw noUsableDirectoryError(failure, e);
        }
        try {
            IOException tempFailure = tryExtractLibraries(directory);
            if (tempFailure != null) {
                throw noUsableDirectoryError(failure, tempFailure);
            }
            loadFrom(directory);
        } finally {
            deleteRecursively(directory);
        }
    }

    private static IOException noUsableDirectoryError(
            IOException dataDirectoryFailure, IOException tempFailure) {
        IOException error =
                new IOException(
                        "neither it nor "
                                + System.getProperty("java.io.tmpdir")
                                + " can run LMDB's native code (noexec, read-only or full); choose"
                                + " another directory with COTERIE_JAVA_OPTS=-Djava.io.tmpdir=DIR",
                        dataDirectoryFailure);
        error.addSuppressed(tempFailure);
        return error;
    }

    private static void loadFrom(Path directory) throws IOException {
        Path lmdb = directory.resolve(LMDB_FILE_NAME).toAbsolutePath();
        System.getProperties().putIfAbsent(TargetName.LMDB_NATIVE_LIB_PROP, lmdb.toString());
        System.getProperties().putIfAbsent("jffi.boot.library.path", directory.toString());
        try {
            Meta.version();
        } catch (LinkageError e) {
            throw new IOException("LMDB's native code cannot be loaded from " + directory, e);
        }
    }

    /**
     * Has the files stand in a directory. Returns why they cannot be loaded from there, or null.
     */
    private static @Nullable IOException tryExtractLibraries(Path directory) {
        try {
            Files.createDirectories(directory);
            List<Path> files = new ArrayList<>();
            String jffi = jffiResourceName();
            files.add(extract(jffi, directory.resolve(jffi.substring(jffi.lastIndexOf('/') + 1))));
            if (!HAS_CUSTOM_LMDB_LIBRARY) {
                files.add(extract(lmdbResourceName(), directory.resolve(LMDB_FILE_NAME)));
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
    private static Path extract(String name, Path file) throws IOException {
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
            Path tempFile = file.resolveSibling(file.getFileName() + ".tmp");
            Files.write(tempFile, code);
            Files.move(tempFile, file, StandardCopyOption.ATOMIC_MOVE);
        }
        return file;
    }

    /** The name of what calls LMDB's code on this machine. */
    private static String jffiResourceName() {
        String osName = System.getProperty("os.name").split(" ", -1)[0];
        String architecture = System.getProperty("os.arch").replace("amd64", "x86_64");
        return osName.equals("Mac")
                ? "jni/Darwin/libjffi-1.2.jnilib"
                : "jni/" + architecture + "-" + osName + "/" + System.mapLibraryName("jffi-1.2");
    }

    /**
     * The name of LMDB's code for this machine. Whoever asks lmdbjava for it has settled that it
     * unpacks the code by itself, so a second copy of its class is asked.
     */
    private static String lmdbResourceName() throws IOException {
        URL jar = TargetName.class.getProtectionDomain().getCodeSource().getLocation();
        try (URLClassLoader isolatedLoader =
                new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader())) {
            Class<?> targetNameClass = isolatedLoader.loadClass(TargetName.class.getName());
            return (String) targetNameClass.getField("RESOLVED_FILENAME").get(null);
        } catch (ReflectiveOperationException | LinkageError e) {
            throw new IOException("lmdbjava does not say which native code it needs", e);
        }
    }

    private static void deleteRecursively(Path directory) throws IOException {
        if (Files.exists(directory)) {
            try (Stream<Path> files = Files.walk(directory)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
    }
}
