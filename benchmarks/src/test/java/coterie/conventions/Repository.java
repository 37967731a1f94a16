package coterie.conventions;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Locates the sources and compiled classes of all modules. */
final class Repository {
    static final Path ROOT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root"), "coterie.root"));

    /** In dependency order, starting with the core. */
    static final List<String> MODULES =
            List.of(
                    "ring",
                    "consensus",
                    "storage",
                    "cluster",
                    "replication",
                    "features",
                    "node",
                    "simulator",
                    "dynamodb",
                    "clients/java",
                    "http-api",
                    "server",
                    "cli",
                    "simulator/commands",
                    "benchmarks");

    private Repository() {}

    /** Every Java source of every module, tests included, in the order of their paths. */
    static List<Path> sources() {
        List<Path> sources = new ArrayList<>();
        for (String module :
                Stream.concat(MODULES.stream(), Stream.of("clients/junit", "packaging")).toList()) {
            try (Stream<Path> files = Files.walk(ROOT.resolve(module).resolve("src"))) {
                files.filter(file -> file.toString().endsWith(".java"))
                        .sorted()
                        .forEach(sources::add);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        return sources;
    }

    /** The classes of every module, without their tests. */
    static JavaClasses mainClasses() {
        return new ClassFileImporter()
                .importPaths(MODULES.stream().map(module -> directory(module, "classes")).toList());
    }

    /**
     * The classes that must not use a system clock or unseeded randomness: the core modules, the
     * property-test fixtures and the simulator.
     */
    static JavaClasses deterministicClasses() {
        return new ClassFileImporter()
                .importPaths(
                        directory("ring", "classes"),
                        directory("ring", "test-classes").resolve("coterie/ring/property"),
                        directory("consensus", "classes"),
                        directory("storage", "classes"),
                        directory("cluster", "classes"),
                        directory("replication", "classes"),
                        directory("features", "classes"),
                        directory("node", "classes"),
                        directory("simulator", "classes"),
                        directory("simulator", "test-classes"));
    }

    /** Matches the classes that were compiled from this module. */
    static DescribedPredicate<JavaClass> inModule(String module) {
        String directory = ROOT.resolve(module).resolve("target").toUri().toString();
        return DescribedPredicate.describe(
                "in module " + module,
                javaClass ->
                        javaClass
                                .getBaseComponentType()
                                .getSource()
                                .map(source -> source.getUri().toString().startsWith(directory))
                                .orElse(false));
    }

    private static Path directory(String module, String kind) {
        Path directory = ROOT.resolve(module).resolve("target").resolve(kind);
        if (!Files.isDirectory(directory)) {
            throw new IllegalStateException(
                    directory + " is missing: build with -am, or the whole project");
        }
        return directory;
    }
}
