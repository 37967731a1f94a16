package coterie.packaging;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Properties;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import tools.jackson.databind.json.JsonMapper;

/** Installs each package, starts a node, and writes and reads a value. */
@Tag("ci")
class PackagesTest {

    private static final Pattern CODE = Pattern.compile("(?m)^```(?s:.*?)^```|`[^`\n]+`");

    /** Matches an inline link or a link definition, and captures its path without the anchor. */
    private static final Pattern RELATIVE_LINK =
            Pattern.compile("(?m)(?:]\\(|^\\[[^]\n]*]: +)([^\\s):#]+)(?:[#)]|$)");

    @TempDir private Path directory;

    private static void assertServes(Shell shell, String serveArguments) throws Exception {
        Process node = shell.start("exec \"$LAUNCHER\" " + serveArguments);
        try {
            List<String> output = new ArrayList<>();
            String readyLine =
                    node.inputReader(UTF_8)
                            .lines()
                            .peek(output::add)
                            .filter(line -> line.startsWith("ready "))
                            .findFirst()
                            .orElseThrow(() -> new AssertionError(output));
            assertThat(
                            shell.with("COTERIE_URL", readyLine.split(" ", -1)[1])
                                    .run(
                                            "\"$LAUNCHER\" put carts ann tea >/dev/null; \"$LAUNCHER\" get carts ann"))
                    .containsPattern("(?m)^tea");
            node.toHandle().destroy();
            assertThat(node.waitFor()).isZero();
        } finally {
            node.destroyForcibly();
        }
    }

    private static List<Path> filesIn(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(file -> file.toString().endsWith(suffix)).sorted().toList();
        }
    }

    /** LinksTest checks the anchors, because the pages are the same as in the repository. */
    private static void assertRelativeLinksResolve(Path home) throws IOException {
        List<Path> targets = new ArrayList<>();
        for (Path page : filesIn(home, ".md")) {
            RELATIVE_LINK
                    .matcher(CODE.matcher(Files.readString(page)).replaceAll(""))
                    .results()
                    .forEach(link -> targets.add(page.resolveSibling(link.group(1)).normalize()));
        }
        assertThat(targets)
                .hasSizeGreaterThan(100)
                .filteredOn(target -> !target.startsWith(home) || Files.notExists(target))
                .isEmpty();
    }

    private Path unpackArchive() throws Exception {
        new Shell(directory).run("tar -xzf \"$SOURCES/target/coterie-$VERSION.tar.gz\"");
        return directory.resolve("coterie-" + Shell.VERSION);
    }

    @Test
    void everyRelativeLinkInTheArchiveResolves() throws Exception {
        assertRelativeLinksResolve(unpackArchive());
    }

    @ParameterizedTest
    @CsvSource({
        "python, .py, coterie, pyproject.toml coterie/py.typed",
        "typescript, .ts, src, package.json package-lock.json tsconfig.json"
    })
    void theArchiveHasAllThatIsNeededToBuildAClient(
            String language, String suffix, String sources, String buildFiles) throws Exception {
        Path original = Shell.ROOT.resolve("clients").resolve(language);
        Path shipped = unpackArchive().resolve("clients").resolve(language);

        assertThat(filesIn(original.resolve(sources), suffix))
                .isNotEmpty()
                .allSatisfy(file ->
                        assertThat(shipped.resolve(original.relativize(file)))
                                .hasSameBinaryContentAs(file));
        assertThat(("LICENSE README.md " + buildFiles).split(" ", -1))
                .allSatisfy(name -> assertThat(shipped.resolve(name)).isRegularFile());
    }

    @Test
    void theArchiveRunsFromADirectoryWithSpacesWithoutAJdk() throws Exception {
        Path home = directory.resolve("my apps/coterie-" + Shell.VERSION);
        Shell shell = new Shell(directory).with("LAUNCHER", home.resolve("coterie"));
        shell.run(
                """
                mkdir -p 'my apps' 'a jre/bin'
                tar -xzf "$SOURCES/target/coterie-$VERSION.tar.gz" -C 'my apps'
                cp "$JAVA_HOME/release" 'a jre'
                printf '#!/bin/sh\\n: >used; exec "%s/bin/java" "$@"' "$JAVA_HOME" >'a jre/bin/java'
                chmod +x 'a jre/bin/java'
                """);

        assertServes(
                shell.with("JAVA_HOME", directory.resolve("a jre"))
                        .withOnlyPrograms("dirname grep"),
                "dev --http-port 0");

        assertThat(directory.resolve("used")).exists();
        assertThat(home.resolve("LICENSE")).exists();
        assertThat(home.resolve("samples/cities.ndjson")).exists();
        assertThat(home.resolve("kubernetes/coterie.yaml")).exists();
        assertThat(home.resolve("lib/node")).isDirectoryNotContaining("glob:**/aws-*.jar");
        assertThat(home.resolve("lib/node/s3")).isDirectoryContaining("glob:**/aws-*.jar");
        String licences = Files.readString(home.resolve("licenses/THIRD-PARTY.txt"));
        try (Stream<Path> jars = Files.walk(home.resolve("lib/node"))) {
            List<String> names =
                    jars.filter(Files::isRegularFile)
                            .map(jar -> jar.getFileName().toString().replaceFirst("-\\d.*", ""))
                            .toList();
            assertThat(names)
                    .contains("lmdbjava", "coterie-dynamodb", "s3")
                    .noneMatch(name -> name.matches("jmh.*|junit.*|dynamodb.*|apache5.*"))
                    .allMatch(licences::contains);
            assumeTrue(
                    Files.exists(Shell.PACKAGING_DIRECTORY.resolve("target/bom.json")),
                    "CycloneDX creates no bill of materials offline");
            assertThat(
                            new JsonMapper()
                                    .readTree(home.resolve("licenses/bom.json").toFile())
                                    .path("components")
                                    .findValuesAsString("name"))
                    .containsAll(names);
        }
    }

    @Test
    void theClientHasAModuleNameAndASourcesJar() throws IOException {
        Path prefix = Shell.ROOT.resolve("clients/java/target/coterie-client-" + Shell.VERSION);
        try (JarFile classes = new JarFile(prefix + ".jar");
                JarFile sources = new JarFile(prefix + "-sources.jar")) {
            assertThat(classes.getManifest().getMainAttributes().getValue("Automatic-Module-Name"))
                    .isEqualTo("coterie.client");
            assertThat(sources.getEntry("coterie/client/Coterie.java")).isNotNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"25.0.5, no, false", "25.0.5, yes, true", "25.0.5.1, '', true"})
    void unpatchedRuntimeIsBundledOnlyOnRequest(String version, String allow, boolean isBundled)
            throws Exception {
        Shell shell =
                new Shell(directory)
                        .with("JAVA_HOME", "jdk")
                        .with("RELEASE", "JAVA_VERSION=\"" + version + "\"")
                        .with("ALLOW_UNPATCHED_JAVA", allow);
        String script =
                """
                mkdir -p jdk/bin coterie-1/lib/node
                echo "$RELEASE" >jdk/release
                echo 'for last; do :; done; mkdir "$last"' | tee jdk/bin/java jdk/bin/javac >jdk/bin/jlink
                chmod +x jdk/bin/*
                tar -czf plain.tar.gz coterie-1
                bundle=$("$SOURCES/bundle-runtime.sh" plain.tar.gz) && tar -tzf "$bundle" || echo status $?
                """;

        assertThat(shell.run(script))
                .contains(isBundled ? "coterie-1/runtime/" : "ALLOW_UNPATCHED_JAVA=yes\nstatus 2");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void theBundleRunsOnItsOwnRuntimeWithValidAndWithCorruptCaches() throws Exception {
        Path home = directory.resolve("my apps/coterie-" + Shell.VERSION);
        new Shell(directory)
                .run(
                        """
                        mkdir 'my apps'
                        export ALLOW_UNPATCHED_JAVA=yes
                        bundle=$(GZIP=-1 "$SOURCES/bundle-runtime.sh" "$SOURCES/target/coterie-$VERSION.tar.gz" .)
                        tar -xzf "$bundle" -C 'my apps'
                        """);
        Shell shell =
                new Shell(directory)
                        .with("LAUNCHER", home.resolve("coterie"))
                        .with("JAVA_HOME", "")
                        .withOnlyPrograms("cat chmod dirname env grep mkdir mkfifo mv rm");
        assertThat(shell.run("\"$LAUNCHER\" --java-home"))
                .isEqualTo(home.toRealPath() + "/runtime\n");

        shell.run("\"$LAUNCHER\" prepare");

        // In this mode the JVM fails if it cannot use its cache.
        assertServes(shell.with("_JAVA_OPTIONS", "-XX:AOTMode=on"), "dev --http-port 0");
        shell.run(
                "for cache in my*/*/lib/node/*.aot; do test -s \"$cache\"; echo corrupt >\"$cache\"; done");
        assertServes(shell, "dev --http-port 0");
    }

    @Test
    void theDebianPackageInstallsIntoAnEmptyRootAndItsUnitRunsANode() throws Exception {
        Path root = directory.resolve("root");
        Shell shell =
                new Shell(directory)
                        .with("LAUNCHER", root.resolve("usr/bin/coterie"))
                        .with("COTERIE_STORAGE_SHARDS", 1); // several cannot share peer port 0
        shell.assumeInstalled("dpkg");
        String dpkg =
                "dpkg --root=\"$PWD/root\" --log=dpkg.log --force-not-root,script-chrootless,depends ";
        shell.run(
                "mkdir -p root/etc root/var/lib/dpkg; touch root/etc/passwd root/etc/group root/var/lib/dpkg/status");
        shell.run(dpkg + "-i \"$SOURCES/target/coterie_${VERSION}_all.deb\"");
        Properties unit = new Properties();
        unit.load(
                new StringReader(
                        Files.readString(root.resolve("usr/lib/systemd/system/coterie.service"))));

        assertThat(root.resolve("etc/passwd")).content().startsWith(unit.getProperty("User") + ":");
        assertThat(root.resolve("usr/share/doc/coterie/copyright"))
                .content()
                .contains("Apache-2.0");
        assertRelativeLinksResolve(root.resolve("usr/share/coterie"));
        assertThat(unit)
                .containsEntry("StartLimitIntervalSec", "0")
                .containsEntry("RestartPreventExitStatus", "2 3");
        assertThat(root.resolve("usr/lib/systemd/system/" + unit.getProperty("OnFailure")))
                .exists();
        // Emulates systemd's setup inside the test's root directory.
        shell.run(
                "mkdir -p root/var/log/"
                        + unit.getProperty("LogsDirectory")
                        + "; sed -i 's, /var, root/var,' root/etc/coterie/*.yaml");
        shell.run(
                "\"$LAUNCHER\" bootstrap --config root/etc/coterie/coterie.yaml"
                        + " --cluster n1=127.0.0.1:9101 --partitions 8");
        assertServes(
                shell,
                unit.getProperty("ExecStart")
                                .replace("/usr/bin/coterie ", "")
                                .replace(" /etc", " root/etc")
                        + " --http 127.0.0.1:0 --peer 127.0.0.1:0");
        shell.run(dpkg + "--purge coterie");
        assertThat(root.resolve("usr/share/coterie")).doesNotExist();
        assertThat(
                        root.resolve(
                                "var/lib/"
                                        + unit.getProperty("StateDirectory")
                                        + "/coterie.folder"))
                .exists();
    }

    @Test
    @Tag("long")
    @Tag("deployment")
    void lintianFindsNoErrorInTheDebianPackage() throws Exception {
        Shell shell = new Shell(directory);
        shell.assumeInstalled("lintian");
        shell.run("lintian --fail-on error \"$SOURCES/target/coterie_${VERSION}_all.deb\"");
    }

    @Test
    void systemdAcceptsTheUnitAndRatesItHardened() throws Exception {
        Shell shell = new Shell(directory);
        shell.assumeInstalled("systemd-analyze");
        assertThat(
                        shell.run(
                                "systemd-analyze security --offline=true --threshold=20 "
                                        + "\"$SOURCES/debian/coterie.service\""))
                .doesNotContain("ignoring");
    }

    @Test
    @Tag("long")
    @Tag("tools")
    void aCloneBuildsItselfAndRuns() throws Exception {
        Shell shell = new Shell(directory).with("LAUNCHER", directory.resolve("a clone/coterie"));
        shell.with("URL", Shell.ROOT.toUri()).run("git clone -q \"$URL\" 'a clone'");
        assertServes(shell, "dev --http-port 0");
    }
}
