package coterie.junit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Builds the samples as a user would: outside the checkout, from the jars and their POMs. */
@Tag("ci")
class SampleTest {

    private static final Path ROOT = Path.of(System.getProperty("coterie.root"));
    private static final String VERSION = System.getProperty("coterie.version");

    @TempDir private Path project;
    @TempDir private Path repository;

    @ParameterizedTest
    @ValueSource(strings = {"shopping-cart", "ycsb"})
    void sampleUsesThisVersion(String sample) {
        assertThat(ROOT.resolve("samples/" + sample + "/pom.xml"))
                .content(UTF_8)
                .contains(">" + VERSION + "<");
    }

    @ParameterizedTest
    @ValueSource(strings = {"5.14.4", "6.1.3"})
    @Tag("long")
    @Tag("tools")
    void shoppingCartPassesItsTestsWithoutTheServersLibraries(String junit) throws Exception {
        Files.writeString(
                Files.createDirectory(project.resolve(".mvn")).resolve("maven.config"),
                "-Djunit.version=" + junit);
        build("shopping-cart", "test", "src");

        // The report includes the class path.
        assertThat(project.resolve("target/surefire-reports/TEST-shop.CartsTest.xml"))
                .content(UTF_8)
                .contains("tests=\"2\"", "skipped=\"0\"", "/junit-jupiter-api-" + junit)
                .doesNotContain("/io/netty/", "/io/vertx/", "/org/slf4j/");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void ycsbRunsWorkloadsAToFOnRealNodes() throws Exception {
        build("ycsb", "verify", "src", "workloads");

        Path reports = project.resolve("target/surefire-reports");
        assertThat(reports.resolve("TEST-coterie.ycsb.WorkloadsTest.xml"))
                .content(UTF_8)
                .contains("tests=\"15\"", "skipped=\"0\"");
        assertThat(reports.resolve("TEST-coterie.ycsb.CoterieDBTest.xml"))
                .content(UTF_8)
                .contains("skipped=\"0\"");
    }

    private void build(String name, String phase, String... directories) throws Exception {
        Path sample = ROOT.resolve("samples/" + name);
        run("cp", sample + "/pom.xml", ".");
        for (String directory : directories) {
            run("cp", "-R", sample + "/" + directory, ".");
        }
        install("coterie", ROOT.resolve("pom.xml"), ".pom");
        for (String module : List.of("java", "junit")) {
            String artifact = module.equals("java") ? "coterie-client" : "coterie-junit";
            install(artifact, ROOT.resolve("clients/" + module + "/pom.xml"), ".pom");
            install(
                    artifact,
                    ROOT.resolve(
                            "clients/" + module + "/target/" + artifact + "-" + VERSION + ".jar"),
                    ".jar");
        }
        linkOtherGroups("");
        linkOtherGroups("io");
        try {
            run(
                    System.getProperty("build.maven") + "/bin/mvn",
                    "-B",
                    "-ntp",
                    "-Dmaven.repo.local=" + repository,
                    phase);
        } finally {
            // JUnit would log a warning for each link.
            run("find", repository.toString(), "-type", "l", "-delete");
        }
    }

    private void install(String artifact, Path file, String extension) throws IOException {
        Path directory =
                Files.createDirectories(
                        repository.resolve("io/coterie/" + artifact + "/" + VERSION));
        Files.copy(file, directory.resolve(artifact + "-" + VERSION + extension));
    }

    /** Shares the downloads of the developer's repository, but not its Coterie artifacts. */
    private void linkOtherGroups(String parent) throws IOException {
        Path downloads = Path.of(System.getProperty("build.repository"));
        try (Stream<Path> groups = Files.list(downloads.resolve(parent))) {
            for (Path group : groups.toList()) {
                Path link = repository.resolve(downloads.relativize(group));
                if (!Files.exists(link) && !Files.isHidden(group)) {
                    Files.createSymbolicLink(link, group);
                }
            }
        }
    }

    private void run(String... command) throws IOException, InterruptedException {
        Path log = project.resolve("output.log");
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .directory(project.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().merge("MAVEN_OPTS", " -XX:TieredStopAtLevel=1", String::concat);
        Process process = builder.start();
        if (!process.waitFor(5, TimeUnit.MINUTES)) {
            process.children().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly();
        }
        assertThat(process.waitFor()).as("%s", new String(Files.readAllBytes(log), UTF_8)).isZero();
    }
}
