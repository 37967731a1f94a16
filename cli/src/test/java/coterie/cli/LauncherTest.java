package coterie.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import coterie.cli.api.ApiClient;
import coterie.cli.command.ExitStatus;
import coterie.cli.testkit.CliResult;
import coterie.cli.testkit.NodeUnderTest;
import coterie.config.Settings;
import coterie.ring.ports.TestPorts;
import coterie.server.HostContext;
import coterie.server.local.LocalCluster;
import coterie.storage.memory.HeapCost;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the {@code ./coterie} launcher script in various environments. */
@Tag("ci")
class LauncherTest {

    private static final Path SCRIPT =
            Path.of(Objects.requireNonNull(System.getProperty("coterie.root"))).resolve("coterie");

    private static final String NO_BASE64_INTRINSICS = "-XX:-UseBASE64Intrinsics";
    private static final String BUILD_NODE_JAR =
            "mkdir -p cli/target/launcher-build; : >cli/target/launcher-build/node.jar";

    @TempDir private Path dir;

    /** Runs a shell command in which {@code $0} is the launcher. */
    private CliResult shell(Path launcher, Map<String, String> environment, String line)
            throws IOException, InterruptedException {
        Path out = dir.resolve("out");
        Path err = dir.resolve("err");
        ProcessBuilder shell =
                new ProcessBuilder("/bin/sh", "-c", line, launcher.toString())
                        .directory(dir.toFile())
                        .redirectOutput(out.toFile())
                        .redirectError(err.toFile());
        shell.environment().putAll(environment);
        Process process = shell.start();
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        return new CliResult(process.exitValue(), Files.readString(out), Files.readString(err));
    }

    private static Map<String, String> environmentWith(String javaOptions) {
        return Map.of(
                "COTERIE_CLASSPATH",
                System.getProperty("java.class.path"),
                "COTERIE_JAVA_OPTS",
                "-XX:TieredStopAtLevel=1 " + javaOptions);
    }

    /**
     * With compact object headers, JDK 25 miscompiles array copies, which lose their first four
     * bytes.
     */
    @ParameterizedTest
    @ValueSource(strings = {"serve", "bench", "bench quorums", "bench outside", "simulate", "get"})
    void noCommandRunsWithCompactObjectHeaders(String command) throws Exception {
        CliResult result =
                shell(
                        SCRIPT,
                        environmentWith("-XX:+PrintFlagsFinal -version"),
                        "exec \"$0\" " + command + " --help");
        assertThat(result.out().lines().filter(line -> line.contains("UseCompactObjectHeaders")))
                .singleElement(STRING)
                .contains("= false ");
    }

    @Test
    void outOfMemoryExitStatusDiffersFromThatOfRemovedNode() throws Exception {
        CliResult result =
                shell(
                        SCRIPT,
                        environmentWith("-XX:MaxMetaspaceSize=1m"),
                        "exec \"$0\" serve --help");
        assertThat(result.out() + result.err()).contains("OutOfMemoryError");
        assertThat(result.status()).isEqualTo(ExitStatus.FAILED.code());
    }

    @ParameterizedTest
    @ValueSource(strings = {"restore", "import-all"})
    void theHeapOfACommandCanHoldTheLargestKey(String command) throws Exception {
        CliResult result =
                shell(
                        SCRIPT,
                        environmentWith("-XX:MaxRAM=16g -XX:+PrintFlagsFinal -version"),
                        "exec \"$0\" " + command + " --help");
        assertThat(result.out()).containsPattern(" MaxHeapSize += " + (8L << 30));
    }

    @ParameterizedTest
    @CsvSource({"1g, 512", "4g, 1024", "64g, 8192", "1024g, 31744"})
    void nodeHeapScalesWithMachineMemory(String memory, long heapMib) throws Exception {
        CliResult result =
                shell(
                        SCRIPT,
                        environmentWith("-XX:MaxRAM=" + memory + " -XX:+PrintFlagsFinal -version"),
                        "exec \"$0\" serve --help");

        assertThat(result.out())
                .containsPattern(" MaxHeapSize += " + (heapMib << 20) + " ")
                .containsPattern(" UseCompressedOops += true")
                .containsPattern(" G1HeapRegionSize += " + HeapCost.REGION_BYTES + " ");
    }

    @ParameterizedTest
    @CsvSource({"512m, '', false", "512m, -Xmx256m, false", "2g, '', true", "8g, -Xmx4g, true"})
    void onlyANodeWithSpareMemoryUsesHugePages(String memory, String heap, boolean isUsed)
            throws Exception {
        Path setting = Path.of("/sys/kernel/mm/transparent_hugepage/enabled");
        assumeThat(Files.exists(setting) && !Files.readString(setting).contains("[never]"))
                .isTrue();
        CliResult result =
                shell(
                        SCRIPT,
                        environmentWith(
                                "-XX:MaxRAM=%s %s -XX:+PrintFlagsFinal -version"
                                        .formatted(memory, heap)),
                        "exec \"$0\" serve --help");

        assertThat(result.out()).containsPattern(" UseTransparentHugePages += " + isUsed);
    }

    @ParameterizedTest
    @CsvSource({"512m, '', 1000", "512m, -Xmx256m, 1000", "8g, -Xmx256m, 0"})
    void nativeMemoryIsTrimmedOnASmallMachineWhoeverChoseTheHeap(
            String memory, String heap, int intervalMillis) throws Exception {
        String flags = "-XX:MaxRAM=%s %s -XX:+PrintFlagsFinal -version".formatted(memory, heap);

        assertThat(shell(SCRIPT, environmentWith(flags), "exec \"$0\" serve").assertSuccess())
                .containsPattern(" TrimNativeHeapInterval += " + intervalMillis + " ");
    }

    @ParameterizedTest
    @CsvSource({"serve, true", "status, false"})
    void aSoftHeapLimitAppliesOnlyToNodes(String command, boolean applies) throws Exception {
        String flags =
                "-XX:MaxRAM=4g -XX:+UseZGC -XX:SoftMaxHeapSize=768m -XX:+PrintFlagsFinal -version";

        String out =
                shell(SCRIPT, environmentWith(flags), "exec \"$0\" " + command).assertSuccess();

        assertThat(out.matches("(?s).* SoftMaxHeapSize += " + (768L << 20) + " .*"))
                .isEqualTo(applies);
    }

    @ParameterizedTest
    @ValueSource(strings = {"COTERIE_JAVA_OPTS", "JDK_JAVA_OPTIONS", "JAVA_TOOL_OPTIONS"})
    void userJvmFlagsOverrideDefaultsFromEveryEnvironmentVariable(String variable)
            throws Exception {
        Map<String, String> environment = new HashMap<>(environmentWith(""));
        environment.put(
                variable,
                "-XX:MaxRAM=8g -XX:MaxRAMPercentage=25 -XX:+UseParallelGC -XX:FreqInlineSize=99"
                        + " -XX:+EliminateAllocations -XX:+PrintFlagsFinal");
        environment.merge("COTERIE_JAVA_OPTS", " -version", String::concat);

        CliResult result = shell(SCRIPT, environment, "exec \"$0\" serve --help");

        assertThat(result.assertSuccess())
                .containsPattern(" MaxHeapSize += " + (2L << 30) + " ")
                .containsPattern(" UseParallelGC += true")
                .containsPattern(" FreqInlineSize += 99 ")
                .containsPattern(" EliminateAllocations += true");
    }

    @ParameterizedTest
    @CsvSource({
        "backup-all, -Xmx48m, MaxHeapSize += 50331648",
        "status, -XX:+UseZGC, UseZGC += true",
        "serve, -XX:+UseZGC, UseZGC += true",
        "bench, -XX:+UseSerialGC, UseSerialGC += true",
        "dev, -Xss2m, ThreadStackSize += 2048"
    })
    void aUserFlagThatConflictsWithADefaultReplacesIt(String command, String flag, String effect)
            throws Exception {
        Map<String, String> environment =
                new HashMap<>(environmentWith("-XX:+PrintFlagsFinal -version"));
        environment.put("JAVA_TOOL_OPTIONS", flag);

        assertThat(shell(SCRIPT, environment, "exec \"$0\" " + command).assertSuccess())
                .containsPattern(" " + effect + " ");
    }

    @Test
    void flagsThatStartSomethingAreNotRepeated() throws Exception {
        Map<String, String> environment =
                Map.of(
                        "JAVA_HOME",
                        fakeJdk().toString(),
                        "JAVA_TOOL_OPTIONS",
                        "-javaagent:a.jar -XX:StartFlightRecording=duration=60s");

        assertThat(shell(builtProject().resolve("coterie"), environment, "\"$0\" serve").out())
                .contains("coterie.cli.Main")
                .doesNotContain("javaagent", "StartFlightRecording");
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xms300m", "-XX:MinHeapSize=300m"})
    void anInitialHeapAboveTheLaunchersMaximumStillStarts(String flag) throws Exception {
        assertThat(shell(SCRIPT, environmentWith(flag), "exec \"$0\" version").assertSuccess())
                .startsWith("coterie ");
    }

    /** Starts a single-node cluster. */
    private LocalCluster cluster() throws Exception {
        HostContext host =
                new HostContext(
                        1,
                        "test",
                        error -> {
                            throw new IllegalStateException(error);
                        });
        LocalCluster cluster =
                new LocalCluster(
                        1,
                        NodeUnderTest.freePorts(1).getFirst(),
                        Files.createDirectory(dir.resolve("cluster")),
                        Settings.defaults(),
                        host);
        cluster.start();
        return cluster;
    }

    @Test
    void utf8ArgumentsArePreservedInCLocale() throws Exception {
        LocalCluster cluster = cluster();
        try {
            String url = cluster.urls().getFirst();
            String line =
                    """
                    export LC_ALL=C URL=%s
                    file=$(printf 'donn\\303\\251es')
                    printf 'Gr\\303\\274\\303\\237e' >"$file"
                    exec "$0" put cities "$(printf 'Z\\303\\274rich')" "@$file" --url "$URL"
                    """
                            .formatted(url);
            assertThat(shell(SCRIPT, environmentWith(""), line))
                    .isEqualTo(new CliResult(0, "", ""));
            ApiClient.ApiResponse stored = new ApiClient(url).get("/v1/kv/cities/Z%C3%BCrich");
            assertThat(new String(stored.body(), StandardCharsets.UTF_8)).isEqualTo("Grüße");
        } finally {
            cluster.stop();
        }
    }

    @Test
    void commandRunByLockInheritsCallerLocale() throws Exception {
        LocalCluster cluster = cluster();
        try {
            String lock =
                    "\"$0\" lock l --url "
                            + cluster.urls().getFirst()
                            + " -- sh -c 'echo ${LC_ALL-none}'";
            assertThat(
                            shell(
                                    SCRIPT,
                                    environmentWith(""),
                                    "LC_ALL=POSIX " + lock + "; unset LC_ALL; " + lock))
                    .isEqualTo(new CliResult(0, "POSIX\nnone\n", ""));
        } finally {
            cluster.stop();
        }
    }

    @Test
    void aHostMayHaveAnUnderscoreInItsName() throws Exception {
        Path hosts = Files.writeString(dir.resolve("hosts"), "127.0.0.1 app_coterie_1\n");
        LocalCluster cluster = cluster();
        try {
            String url = cluster.urls().getFirst().replace("127.0.0.1", "app_coterie_1");
            Map<String, String> environment = environmentWith("-Djdk.net.hosts.file=" + hosts);
            assertThat(shell(SCRIPT, environment, "exec \"$0\" keys b --url " + url))
                    .isEqualTo(new CliResult(0, "", ""));
            assertThat(
                            shell(
                                            SCRIPT,
                                            environment,
                                            "exec \"$0\" set n1 --weight 1 --dry-run --url " + url)
                                    .out())
                    .contains("epoch 2");
        } finally {
            cluster.stop();
        }
    }

    @Test
    void argumentWithInvalidUtf8IsRejected() throws Exception {
        CliResult latin =
                shell(
                        SCRIPT,
                        environmentWith(""),
                        "exec \"$0\" get cities \"$(printf 'Z\\374rich')\"");
        assertThat(latin.status()).isEqualTo(2);
        assertThat(latin.err()).startsWith("coterie: ").contains("rich", "UTF-8");
    }

    /** Runs a cluster until it is ready, and stops it gracefully. */
    private CliResult startAndStop(String javaOptions) throws IOException, InterruptedException {
        return shell(
                SCRIPT,
                environmentWith(javaOptions),
                "echo quit | \"$0\" dev --nodes 1 --http-port "
                        + NodeUnderTest.freePorts(1).getFirst()
                        + " --data "
                        + dir.resolve("data"));
    }

    @Test
    void nodeRunsWithoutWritableTempDirectory() throws Exception {
        CliResult result = startAndStop("-Djava.io.tmpdir=/proc");
        assertThat(result.err().lines()).allMatch(line -> line.contains(" INFO coterie.cluster "));
        assertThat(result.out()).startsWith("ready http://127.0.0.1:");
        assertThat(result.status()).isZero();
    }

    @Test
    void nodeLeavesNoTemporaryFiles() throws Exception {
        Path temporary = Files.createDirectory(dir.resolve("tmp"));
        assertThat(startAndStop("-Djava.io.tmpdir=" + temporary).out())
                .startsWith("ready http://127.0.0.1:");
        assertThat(temporary).isEmptyDirectory();
    }

    @Test
    void aNodeLinksZstandardBeforeItsFirstRequest() throws Exception {
        startAndStop("-Xlog:class+load:file=classes").assertSuccess();

        assertThat(Files.readAllLines(dir.resolve("classes")))
                .filteredOn(line -> line.contains(" com.github.luben.zstd."))
                .anyMatch(line -> line.contains(".ZstdBinding "));
    }

    @Test
    void devPrintsGettingStartedHintsToStandardErrorOnTerminal() throws Exception {
        assumeTrue(shell(SCRIPT, Map.of(), "script --version").status() == 0, "needs util-linux");
        String line =
                """
                export LAUNCHER="$0" SHELL=/bin/sh
                echo quit | script -qec '"$LAUNCHER" dev --nodes 1 --http-port 0 2>steps' /dev/null
                """;

        List<String> terminal =
                shell(SCRIPT, environmentWith(""), line).assertSuccess().lines().toList();

        assertThat(terminal.getLast()).startsWith("ready ");
        String url = terminal.getLast().substring("ready ".length());
        assertThat(dir.resolve("steps"))
                .content()
                .contains("Console: " + url + "/\n", "curl " + url + "/v1/kv/", "kill NODE");
    }

    /** Creates a JDK whose programs only record their arguments, and print them one per line. */
    private Path fakeJdk() throws IOException {
        Path home = Files.createDirectories(dir.resolve("some JDK"));
        Path bin = Files.createDirectories(home.resolve("bin"));
        Files.writeString(
                home.resolve("release"),
                "JAVA_RUNTIME_VERSION=\"25.0.1+8\"\nJAVA_VERSION=\"25.0.1\"\n");
        for (String program : List.of("java", "javac")) {
            Files.writeString(
                    bin.resolve(program),
                    "#!/bin/sh\necho \"$*\" >>\"$0.calls\"\nprintf '%s\\n' \"$@\"\n");
            Files.setPosixFilePermissions(
                    bin.resolve(program), PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        return home;
    }

    private static void copyLauncher(Path root) throws IOException {
        Files.copy(SCRIPT, root.resolve("coterie"));
        Path copies = Files.createDirectories(root.resolve("packaging/launcher"));
        try (Stream<Path> files = Files.list(SCRIPT.resolveSibling("packaging/launcher"))) {
            for (Path file : files.toList()) {
                Files.copy(file, copies.resolve(file.getFileName()));
            }
        }
    }

    /** Creates an already built project, with one jar for nodes and one for tools. */
    private Path builtProject() throws IOException {
        Path root = Files.createDirectories(dir.resolve("my projects/coterie"));
        copyLauncher(root);
        Files.writeString(root.resolve("pom.xml"), "<project/>");
        Path launcher = root.resolve("target/launcher");
        for (String jars : List.of("node", "tools")) {
            Files.writeString(
                    Files.createDirectories(launcher.resolve(jars)).resolve(jars + ".jar"), "");
            Files.writeString(launcher.resolve(jars).resolve("built"), "");
        }
        Files.createFile(launcher.resolve("node/node.jsa"));
        Files.createFile(launcher.resolve("node/client.jsa"));
        return root;
    }

    private CliResult launchWithFakeJdk(Path root, String arguments) throws Exception {
        Map<String, String> environment =
                Map.of("JAVA_HOME", fakeJdk().toString(), "COTERIE_JAVA_OPTS", "-Done=1 -Dtwo=2");
        return shell(root.resolve("coterie"), environment, "exec \"$0\" " + arguments);
    }

    @ParameterizedTest
    @CsvSource({
        "LOGS_DIRECTORY='/my logs:/other' COTERIE_DATA=/data, /my logs/crash.log",
        "COTERIE_DATA=/data, /data/crash.log",
        "COTERIE_DATA=/data JDK_JAVA_OPTIONS=-XX:ErrorFile=mine,",
        "COTERIE_DATA=,"
    })
    void aNodesCrashReportGoesWhereItSurvives(String variables, @Nullable String file)
            throws Exception {
        Map<String, String> environment =
                Map.of("JAVA_HOME", fakeJdk().toString(), "LOGS_DIRECTORY", "");

        CliResult result =
                shell(builtProject().resolve("coterie"), environment, variables + " \"$0\" serve");

        assertThat(result.out().lines().filter(flag -> flag.startsWith("-XX:ErrorFile=")))
                .isEqualTo(file == null ? List.of() : List.of("-XX:ErrorFile=" + file));
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @ValueSource(
            strings = {
                "-Dcom.sun.management.jmxremote.port=%s",
                "-agentlib:jdwp=transport=dt_socket,server=y,address=localhost:%s,suspend=n"
            })
    void aCommandDropsAnOptionOnlyIfItsPortIsInUse(String option) throws Exception {
        Path launcher = builtProject().resolve("coterie");
        try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String used = option.formatted(node.getLocalPort());
            String free = option.formatted(TestPorts.next());
            Map<String, String> environment =
                    Map.of(
                            "JAVA_HOME",
                            fakeJdk().toString(),
                            "COTERIE_JAVA_OPTS",
                            used + " -Done=1 " + free);

            assertThat(shell(launcher, environment, "\"$0\" status").out().lines())
                    .contains("-Done=1", free)
                    .doesNotContain(used);
            assertThat(shell(launcher, environment, "\"$0\" serve").out().lines()).contains(used);
        }
    }

    @ParameterizedTest
    @EnabledOnOs(OS.LINUX)
    @CsvSource({"status, true", "backup-all, true", "serve, false", "lock, false"})
    void theKernelKillsACommandBeforeANodeOrTheHolderOfALock(String command, boolean isFirst)
            throws Exception {
        Path jdk = fakeJdk();
        Files.writeString(jdk.resolve("bin/java"), "#!/bin/sh\ncat /proc/self/oom_score_adj\n");

        CliResult result =
                shell(
                        builtProject().resolve("coterie"),
                        Map.of("JAVA_HOME", jdk.toString()),
                        "exec \"$0\" " + command);

        assertThat(result.out())
                .isEqualTo(
                        isFirst ? "1000\n" : Files.readString(Path.of("/proc/self/oom_score_adj")));
    }

    @Test
    void pathsAndArgumentsMayContainSpaces() throws Exception {
        Path root = builtProject();
        Path launcher = root.resolve("target/launcher");
        CliResult result = launchWithFakeJdk(root, "serve --id 'a  node'");
        assertThat(result.err()).isEmpty();
        assertThat(result.out().lines())
                .contains("-XX:SharedArchiveFile=" + launcher.resolve("node/node.jsa"))
                .endsWith(
                        "-Done=1",
                        "-Dtwo=2",
                        "-cp",
                        launcher.resolve("node/node.jar").toString(),
                        "coterie.cli.Main",
                        "serve",
                        "--id",
                        "a  node");
    }

    @Test
    void aotCacheIsUsedOnlyWithMatchingJdkAndDefaultSharingOptions() throws Exception {
        Path root = builtProject();
        Path jars = root.resolve("target/launcher/node");
        Files.createFile(jars.resolve("node-25.0.1+8.aot"));
        Files.createFile(jars.resolve("client-25+36.aot"));

        assertThat(launchWithFakeJdk(root, "serve").out().lines())
                .contains("-XX:AOTCache=" + jars.resolve("node-25.0.1+8.aot"))
                .noneMatch(flag -> flag.startsWith("-XX:SharedArchiveFile"));
        assertThat(launchWithFakeJdk(root, "get b k").out())
                .contains("client.jsa")
                .doesNotContain("AOTCache");
        Map<String, String> noSharing =
                Map.of("JAVA_HOME", fakeJdk().toString(), "COTERIE_JAVA_OPTS", "-Xshare:off");
        assertThat(shell(root.resolve("coterie"), noSharing, "exec \"$0\" serve").assertSuccess())
                .doesNotContain("AOTCache", "SharedArchiveFile");
    }

    @ParameterizedTest
    @CsvSource({"serve, true", "status, false"})
    void onlyANodeReportsAnUnusableAotCache(String command, boolean isReported) throws Exception {
        Path root = builtProject();
        Path jdk = fakeJdk();
        Path java = Path.of(System.getProperty("java.home"), "bin/java");
        Files.writeString(jdk.resolve("bin/java"), "#!/bin/sh\nexec '" + java + "' \"$@\"\n");
        for (String cache : List.of("node", "client")) {
            Files.createFile(root.resolve("target/launcher/node/" + cache + "-25.0.1+8.aot"));
        }
        Map<String, String> environment =
                Map.of("JAVA_HOME", jdk.toString(), "COTERIE_JAVA_OPTS", "-version");

        CliResult result = shell(root.resolve("coterie"), environment, "exec \"$0\" " + command);

        assertThat(result.assertSuccess()).isEmpty();
        assertThat(result.err().contains("AOT cache")).as(result.err()).isEqualTo(isReported);
    }

    @ParameterizedTest
    @CsvSource({
        "25, +36, false",
        "25.0.3, +9-LTS, false",
        "25.0.4.1, +1, false",
        "25.0.5, +11, false",
        "25.0.5.0.1, +1, false",
        "25.0.5.1, +2-LTS, true",
        "25.0.6, -ea+1, false",
        "25.0.6, +7, true",
        "25.0.10, +7, true",
        "26.0.1, +8, false",
        "27.0.1, +9, false",
        "27.0.1.1, +4, true",
        "27.0.2, +7, true",
        "28, -ea+20, false"
    })
    void base64IntrinsicsAreOffUnlessTheJdkIsKnownToBeFixed(
            String version, String build, boolean isFixed) throws Exception {
        Path launcher = builtProject().resolve("coterie");
        Path jdk = fakeJdk();
        Files.writeString(
                jdk.resolve("release"),
                "JAVA_RUNTIME_VERSION=\"%s%s\"\nJAVA_VERSION=\"%s\"\n"
                        .formatted(version, build, version));
        Map<String, String> environment =
                Map.of("JAVA_HOME", jdk.toString(), "COTERIE_PREPARE", "no");

        for (String command : List.of("serve", "dev", "bench quorums", "import")) {
            String flags = shell(launcher, environment, "\"$0\" " + command).assertSuccess();
            assertThat(flags.contains(NO_BASE64_INTRINSICS)).as(command).isEqualTo(!isFixed);
        }
        assertThat(shell(launcher, environment, "\"$0\" --check-java").status())
                .isEqualTo(isFixed ? 0 : 2);
    }

    @Test
    void trainingRunsHaveBase64IntrinsicsOff() throws Exception {
        launchWithMaven(BUILD_NODE_JAR, "prepare");

        assertThat(Files.readAllLines(fakeJdk().resolve("bin/java.calls")))
                .anyMatch(call -> call.matches(".*ArchiveClassesAtExit.*Main dev .*"))
                .anyMatch(call -> call.matches(".*AOTCacheOutput.*Main dev .*--exit-on-eof.*"))
                .allMatch(call -> call.contains(NO_BASE64_INTRINSICS));
    }

    @Test
    void aFailedPreparationLeavesNoCache() throws Exception {
        Path root = builtProject();

        CliResult result = launchWithFakeJdk(root, "prepare");

        assertThat(result.status()).isEqualTo(2);
        assertThat(result.err()).contains("Coterie runs without them", "prepare-25.0.1+8.aot.log");
        assertThat(launchWithFakeJdk(root, "serve").out()).doesNotContain("AOTCache");
    }

    @Test
    void onlyClusterBackupCommandsGetTheS3Client() throws Exception {
        Path root = builtProject();
        Path jars = root.resolve("target/launcher/node");
        Path s3 = Files.createFile(Files.createDirectory(jars.resolve("s3")).resolve("s3.jar"));

        assertThat(launchWithFakeJdk(root, "serve").out()).doesNotContain("s3.jar");
        for (String command : List.of("backup-all", "restore-all")) {
            assertThat(launchWithFakeJdk(root, command).out().lines())
                    .contains(jars.resolve("node.jar") + ":" + s3);
        }
    }

    @Test
    void toolJarsAreNotOnNodeClassPath() throws Exception {
        Path root = builtProject();
        assertThat(launchWithFakeJdk(root, "dev").out()).doesNotContain("tools.jar");
        assertThat(launchWithFakeJdk(root, "simulate --seeds 1").out())
                .contains("node.jar:", "tools.jar\n");
        assertThat(launchWithFakeJdk(root, "get b k").out()).doesNotContain("tools.jar");
    }

    @Test
    void helpListsMissingToolsAndRunningOneExplainsHowToGetThem() {
        assertThat(CliResult.run("--help").assertSuccess())
                .contains("  bench ", "  simulate ", "  protocol ");

        CliResult bench = CliResult.run("bench", "peers", "--tiny");

        assertThat(bench.status()).isEqualTo(2);
        assertThat(bench.err()).contains("'bench'", "source checkout");
    }

    /**
     * Runs the launcher with a fake Maven, which records the requested modules and then runs the
     * script.
     */
    private CliResult launchWithMaven(String script, String arguments) throws Exception {
        return launchWithMaven("3.10.0", script, arguments);
    }

    private CliResult launchWithMaven(String version, String script, String arguments)
            throws Exception {
        Path root = Files.createDirectories(dir.resolve("a project"));
        if (!Files.exists(root.resolve("coterie"))) {
            copyLauncher(root);
        }
        Path maven = Files.createDirectories(dir.resolve("bin")).resolve("mvn");
        Files.writeString(
                maven,
                """
                #!/bin/sh
                [ "$2" != --version ] || exec echo 'Apache Maven %s (4234abd)'
                echo "$5" >>../builds
                %s
                """
                        .formatted(version, script));
        Files.setPosixFilePermissions(maven, PosixFilePermissions.fromString("rwxr-xr-x"));
        Map<String, String> environment =
                Map.of(
                        "JAVA_HOME",
                        fakeJdk().toString(),
                        "PATH",
                        dir.resolve("bin") + ":" + System.getenv("PATH"));
        return shell(root.resolve("coterie"), environment, "exec \"$0\" " + arguments);
    }

    @Test
    void launcherBuildsOnlyRequiredModulesWhoseSourcesChanged() throws Exception {
        String maven =
                """
                echo '[INFO] ---< io.coterie:coterie-ring >---'
                echo '[INFO] Compiling 31 source files with javac to target/classes'
                mkdir -p cli/target/launcher-build benchmarks/target/launcher-build
                : >cli/target/launcher-build/node.jar
                : >benchmarks/target/launcher-build/tools.jar
                """;
        Path builds = dir.resolve("builds");

        assertThat(launchWithMaven(maven, "dev").err()).contains("compiling ring (31 files)\n");
        assertThat(launchWithMaven(maven, "--help").err()).isEmpty();
        assertThat(builds).hasContent("cli");

        assertThat(launchWithMaven(maven, "simulate").assertSuccess()).contains("tools.jar\n");
        assertThat(builds).hasContent("cli\nbenchmarks");

        touchSources("simulator/src/main");
        assertThat(launchWithMaven(maven, "dev").err()).isEmpty();
        launchWithMaven(maven, "bench").assertSuccess();
        assertThat(builds).hasContent("cli\nbenchmarks\nbenchmarks");

        touchSources("dynamodb/src/main");
        launchWithMaven(maven, "get b k").assertSuccess();
        assertThat(builds).hasContent("cli\nbenchmarks\nbenchmarks\ncli");
    }

    @ParameterizedTest
    @CsvSource({"3.8.7, true", "3.9.11, true", "3.10.0, false", "4.0.0, false"})
    void anOldMavenIsRejectedWithTheRequiredVersion(String version, boolean isOld)
            throws Exception {
        CliResult result = launchWithMaven(version, BUILD_NODE_JAR, "version");

        assertThat(result.status()).isEqualTo(isOld ? 2 : 0);
        assertThat(
                        result.err()
                                .contains(
                                        "is Maven "
                                                + version
                                                + ". A clone needs JDK 25 and Maven 3.10"))
                .as(result.err())
                .isEqualTo(isOld);
    }

    /** An old Maven would fail on a comment before it could report the required version. */
    @Test
    void theMavenConfigurationHasOnlyOptions() throws IOException {
        assertThat(Files.readAllLines(SCRIPT.resolveSibling(".mvn/maven.config")))
                .allMatch(line -> line.startsWith("-"));
    }

    private void touchSources(String sources) throws IOException {
        Path directory = Files.createDirectories(dir.resolve("a project").resolve(sources));
        Files.setLastModifiedTime(directory, FileTime.from(Instant.parse("2100-01-01T00:00:00Z")));
    }

    @Test
    void aFailedBuildShowsItsErrorsRunsNothingAndIsTriedAgain() throws Exception {
        String maven = "echo '[ERROR] Ring.java: a mistake'; exit 1";
        for (int attempt = 0; attempt < 2; attempt++) {
            CliResult result = launchWithMaven(maven, "dev");

            assertThat(result.status()).isEqualTo(2);
            assertThat(result.err()).contains("Ring.java: a mistake", "the build failed");
            assertThat(result.out()).isEmpty();
        }
    }
}
