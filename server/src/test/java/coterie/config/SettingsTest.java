package coterie.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.metadata.HostPort;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.HostCheck;
import coterie.ring.NodeId;
import coterie.security.AccessKeys;
import coterie.security.Secrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SettingsTest {

    @TempDir private Path dir;

    private SettingSources file(String yaml) throws IOException {
        return new SettingSources().file(Files.writeString(dir.resolve("node.yaml"), yaml));
    }

    private static SettingSources flag(Setting setting, String text) {
        return new SettingSources().flag(setting, text);
    }

    private static void assertInvalid(SettingSources sources, String... parts) {
        assertThatThrownBy(() -> Settings.from(sources))
                .isInstanceOf(InvalidSettingException.class)
                .satisfies(e -> assertThat(e.getMessage()).contains(parts));
    }

    @Test
    void defaultsHaveDocumentedValues() {
        Settings settings = Settings.defaults();
        assertThat(settings.partitions()).isEqualTo(64);
        assertThat(settings.storage().durability()).isEqualTo(Settings.Durability.SYNC);
        assertThat(settings.storage().syncInterval()).isEqualTo(Duration.ofMillis(200));
        assertThat(settings.storage().shards()).isEmpty();
        assertThat(settings.storage().reserveBytes()).isEqualTo(16L << 20);
        assertThat(settings.limits()).isEqualTo(new Settings.Limits(1 << 20, 100));
        assertThat(settings.clients().idleTimeout()).isEqualTo(Duration.ofMinutes(2));
        assertThat(settings.probeInterval()).isEqualTo(Duration.ofSeconds(1));
        assertThat(settings.hints())
                .isEqualTo(new Settings.Hints(true, Duration.ofHours(3), 1L << 30));
        assertThat(settings.antiEntropy())
                .isEqualTo(new Settings.AntiEntropy(true, Duration.ofMinutes(10)));
        assertThat(settings.tombstonesMinAge()).isEqualTo(Duration.ofHours(4));
        assertThat(settings.ringLease()).isEqualTo(Duration.ofSeconds(10));
        assertThat(settings.voters()).isEqualTo(5);
        assertThat(settings.backgroundBytesPerSecond()).isEmpty();
    }

    @Test
    void defaultShardCountIsCappedButExplicitCountIsNot() {
        assertThat(IntStream.of(1, 3, 7, 15, 31).map(Settings.defaults().storage()::shardsFor))
                .containsExactly(1, 1, 2, 4, 8);
        assertThat(Settings.defaults().storage().shardsFor(383)).isEqualTo(16);
        assertThat(Settings.from(flag(Setting.STORAGE_SHARDS, "63")).storage().shardsFor(3))
                .isEqualTo(63);
    }

    @Test
    void everyCoreHasAnEventLoopUnlessTheShardsAreFewerThanTheDefault() {
        for (int cores = 1; cores <= 64; cores++) {
            assertThat(Settings.Storage.eventLoops(cores, Settings.Storage.defaultShards(cores)))
                    .isEqualTo(cores);
        }
        assertThat(Settings.Storage.eventLoops(383, 1)).isEqualTo(4);
    }

    @Test
    void shardsGetAdviceIfTheyAreFarFromTheDefaultOrContradictTheSetting() {
        NodeId node = new NodeId("n1");
        Settings.Storage defaults = Settings.defaults().storage();
        Settings.Storage explicit = Settings.from(flag(Setting.STORAGE_SHARDS, "15")).storage();

        assertThat(defaults.shardAdvice(node, 15, 1).orElseThrow())
                .contains("n1", "1 shard, but it needs 4");
        assertThat(defaults.shardAdvice(node, 15, 2)).isEmpty();
        assertThat(defaults.shardAdvice(node, 15, 8)).isEmpty();
        assertThat(defaults.shardAdvice(node, 15, 15).orElseThrow())
                .contains("15 shards, but 4 would suit", "set storage.shards to 15");
        assertThat(explicit.shardAdvice(node, 15, 15)).isEmpty();
        assertThat(explicit.shardAdvice(node, 15, 14).orElseThrow())
                .contains("14 shards, but storage.shards is 15");
    }

    @Test
    void idleTimeoutMustExceedMaximumRequestTimeout() throws IOException {
        assertThat(
                        Settings.from(file("connections: { idle-timeout: 620s }"))
                                .clients()
                                .idleTimeout())
                .isEqualTo(Duration.ofSeconds(620));
        assertInvalid(flag(Setting.IDLE_TIMEOUT, "60s"), "connections.idle-timeout", "60s", "61s");
        assertInvalid(flag(Setting.IDLE_TIMEOUT, "25h"), "connections.idle-timeout", "1d");
    }

    @Test
    void flagsOverrideEnvironmentWhichOverridesFile() throws IOException {
        String yaml =
                """
                anti-entropy: { interval: 1m, enabled: false }
                limits:
                  value-bytes: 2MiB
                  siblings: 7
                """;
        SettingSources sources =
                file(yaml)
                        .environment(
                                Map.of(
                                        "COTERIE_ANTI_ENTROPY_INTERVAL",
                                        "2m",
                                        "COTERIE_LIMITS_SIBLINGS",
                                        "8"),
                                warning -> assertThat(warning).isNull())
                        .flag(Setting.ANTI_ENTROPY_INTERVAL, "3m");
        Settings settings = Settings.from(sources);
        assertThat(settings.antiEntropy())
                .isEqualTo(new Settings.AntiEntropy(false, Duration.ofMinutes(3)));
        assertThat(settings.limits()).isEqualTo(new Settings.Limits(2 << 20, 8));
    }

    @Test
    void textSettingsAreNotConvertedToYamlTypes() throws IOException {
        String yaml =
                """
                id: 007
                data: 1_000
                zone: no
                standby: False
                cluster: { 007: 127.0.0.1:7101, on: 127.0.0.1:7102 }
                hints: { enabled: True }
                limits: { siblings: 1_0 }
                """;
        NodeIdentity identity = NodeIdentity.from(file(yaml));
        assertThat(identity.id()).isEqualTo(new NodeId("007"));
        assertThat(identity.dataDirectory()).isEqualTo(Path.of("1_000"));
        assertThat(identity.zone()).isEqualTo("no");
        assertThat(identity.initialMembers()).containsOnlyKeys(new NodeId("007"), new NodeId("on"));
        Settings settings = Settings.from(file(yaml));
        assertThat(settings.hints().enabled()).isTrue();
        assertThat(settings.limits().siblings()).isEqualTo(10);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "010",
                "0x1F",
                "1e3",
                "1.10",
                "yes",
                "off",
                "TRUE",
                "12:30",
                "2026-01-02",
                "+1"
            })
    void zoneKeepsItsLiteralText(String zone) throws IOException {
        NodeIdentity identity =
                NodeIdentity.from(file("id: n1\ndata: d\npeer: h:1\nzone: " + zone + "\n"));
        assertThat(identity.zone()).isEqualTo(zone);
    }

    @Test
    void nonUtf8FileIsRejected() throws IOException {
        Path latin =
                Files.write(dir.resolve("latin.yaml"), new byte[] {'z', ':', ' ', (byte) 0xFC});
        assertThatThrownBy(() -> new SettingSources().file(latin))
                .isInstanceOf(InvalidSettingException.class)
                .hasMessageContaining("not in UTF-8");
    }

    @Test
    void unknownSettingErrorSuggestsNearestName() {
        assertThatThrownBy(() -> Settings.from(file("anti-entropie:\n  interval: 1m\n")))
                .hasMessageContaining("'anti-entropie.interval'")
                .hasMessageContaining("anti-entropy.interval");
        assertThatThrownBy(() -> Settings.from(file("partitons: 8\n")))
                .hasMessageContaining("did you mean partitions?");
        assertThat(SettingSources.nearestFlag("--anti-entropy.intervall", List.of()))
                .isEqualTo("--anti-entropy.interval");
    }

    @Test
    void unknownEnvironmentVariableCausesWarning() {
        List<String> warnings = new ArrayList<>();
        new SettingSources()
                .environment(
                        Map.of(
                                "COTERIE_PARTITONS",
                                "8",
                                "COTERIE_JAVA_OPTS",
                                "-Xmx1g",
                                "PATH",
                                "/bin"),
                        warnings::add);
        assertThat(warnings)
                .singleElement()
                .asString()
                .contains("COTERIE_PARTITONS", "COTERIE_PARTITIONS");
    }

    @Test
    void invalidValueErrorNamesSettingAndAllowedValues() {
        assertInvalid(flag(Setting.PARTITIONS, "63"), "--partitions '63'", "power of two");
        assertInvalid(flag(Setting.PARTITIONS, "8192"), "4096");
        assertInvalid(flag(Setting.LIMITS_VALUE_BYTES, "65MiB"), "limits.value-bytes", "64MiB");
        assertInvalid(flag(Setting.LIMITS_VALUE_BYTES, "1 furlong"), "is not a size", "64MiB");
        assertInvalid(flag(Setting.ANTI_ENTROPY_INTERVAL, "soon"), "is not a duration", "500ms");
        assertInvalid(flag(Setting.ANTI_ENTROPY_INTERVAL, "999999999999999d"), "century");
        assertInvalid(flag(Setting.HINTS_ENABLED, "yes"), "true nor false");
        assertInvalid(flag(Setting.CONSENSUS_VOTERS, "4"), "3, 5 or 7");
        assertInvalid(flag(Setting.STORAGE_DURABILITY, "maybe"), "sync nor async");
        assertInvalid(flag(Setting.STORAGE_SHARDS, "0"), "1 to 256");
        assertInvalid(flag(Setting.BACKGROUND_BUDGET, "much"), "background.budget");
        assertInvalid(flag(Setting.LIMITS_SIBLINGS, "many"), "limits.siblings");
        assertInvalid(flag(Setting.METRICS_BUCKETS, "carts, a*"), "metrics.buckets", "'a*'");
        assertInvalid(
                flag(
                        Setting.METRICS_BUCKETS,
                        IntStream.range(0, 101)
                                .mapToObj(i -> "b" + i)
                                .collect(Collectors.joining(","))),
                "101 names",
                "100");
    }

    @Test
    void tombstoneMinAgeMustExceedHintMaxAge() {
        assertInvalid(
                flag(Setting.TOMBSTONES_MIN_AGE, "3h"), "tombstones.min-age", "hints.max-age");
        assertInvalid(flag(Setting.HINTS_MAX_AGE, "5h"), "tombstones.min-age", "5h");
        Settings.from(flag(Setting.TOMBSTONES_MIN_AGE, "181m"));
    }

    private static SettingSources bootstrapFlags(String cluster) {
        return flag(Setting.ID, "n1").flag(Setting.DATA, "/tmp/n1").flag(Setting.CLUSTER, cluster);
    }

    private static void assertInvalidIdentity(SettingSources sources, String... parts) {
        assertThatThrownBy(() -> NodeIdentity.from(sources))
                .isInstanceOf(InvalidSettingException.class)
                .satisfies(e -> assertThat(e.getMessage()).contains(parts));
    }

    @Test
    void initialMembersAreParsedFromFlagOrFile() throws IOException {
        NodeIdentity identity =
                NodeIdentity.from(bootstrapFlags("n1=127.0.0.1:7101,n2=[::1]:7102"));
        assertThat(identity.initialMembers()).containsOnlyKeys(new NodeId("n1"), new NodeId("n2"));
        assertThat(identity.peer()).hasToString("127.0.0.1:7101");
        assertThat(identity.http()).hasToString("127.0.0.1:8101");

        String yaml = "id: n1\ndata: d\ncluster:\n  n1: localhost:7101\n  n2: localhost:7102\n";
        assertThat(NodeIdentity.from(file(yaml)).initialMembers()).hasSize(2);
    }

    private static SettingSources joinFlags(String contact) {
        return flag(Setting.ID, "n4")
                .flag(Setting.DATA, "/tmp/n4")
                .flag(Setting.PEER, "127.0.0.1:7104")
                .flag(Setting.JOIN, contact);
    }

    @Test
    void joinContactStandbyAndReplaceAreParsed() throws IOException {
        HostPort contact = new HostPort("127.0.0.1", 7101);
        assertThat(NodeIdentity.from(joinFlags("127.0.0.1:7101")).join())
                .isEqualTo(new NodeIdentity.Join(contact, false, null));
        assertThat(
                        NodeIdentity.from(joinFlags("127.0.0.1:7101").flag(Setting.STANDBY, "true"))
                                .join())
                .isEqualTo(new NodeIdentity.Join(contact, true, null));
        String yaml = "id: n4\ndata: d\npeer: h:1\njoin: 127.0.0.1:7101\nreplace: n2\n";
        assertThat(NodeIdentity.from(file(yaml)).join())
                .isEqualTo(new NodeIdentity.Join(contact, false, new NodeId("n2")));
        assertThat(NodeIdentity.from(bootstrapFlags("n1=127.0.0.1:7101")).join()).isNull();
    }

    @Test
    void invalidJoinSettingsAreRejected() {
        assertInvalidIdentity(joinFlags("127.0.0.1"), "--join", "HOST:PORT");
        assertInvalidIdentity(joinFlags("h:1").flag(Setting.PEER, "h:0"), "--peer", "port 0");
        assertInvalidIdentity(joinFlags("h:1").flag(Setting.STANDBY, "maybe"), "--standby", "true");
        assertInvalidIdentity(
                joinFlags("h:1").flag(Setting.READMIT, "true"), "--readmit", "16 hex");
        assertInvalidIdentity(
                joinFlags("h:1").flag(Setting.ACCEPT_OLD_COPY, "true"),
                "--accept-old-copy",
                "16 hex");
        assertInvalidIdentity(joinFlags("h:1").flag(Setting.REPLACE, "N2"), "--replace", "a-z");
        assertInvalidIdentity(
                joinFlags("h:1").flag(Setting.REPLACE, "n2").flag(Setting.STANDBY, "true"),
                "--standby",
                "--replace");
        assertInvalidIdentity(
                bootstrapFlags("n1=h:1").flag(Setting.REPLACE, "n2"), "--replace", "--join");
        assertInvalidIdentity(flag(Setting.ID, "n1").flag(Setting.DATA, "d"), "--peer is missing");
    }

    @Test
    void aBadListOfInitialMembersIsRejected() {
        assertInvalidIdentity(bootstrapFlags("n1=127.0.0.1:0"), "--cluster", "port 0 for n1");
        assertInvalidIdentity(bootstrapFlags("n1=h:1,n1=h:2"), "names n1 twice");
        assertInvalidIdentity(bootstrapFlags("n2=h:1"), "does not name this node, n1");
        assertInvalidIdentity(bootstrapFlags("n1=h:1,N2=h:2"), "N2", "a-z");
        assertInvalidIdentity(bootstrapFlags("n1=h:1,n2"), "'n2'", "ID=HOST:PORT");
        assertInvalidIdentity(bootstrapFlags("n1=h:1,n2=h:99999"), "h:99999");
        assertInvalidIdentity(bootstrapFlags(""), "--cluster");
        assertInvalidIdentity(flag(Setting.DATA, "d"), "--id is missing");
        assertInvalidIdentity(
                bootstrapFlags("n1=h:1").flag(Setting.HTTP, "8101"), "--http", "HOST:PORT");
        assertInvalidIdentity(
                bootstrapFlags("n1=h:1").flag(Setting.ZONE, "z".repeat(65)), "--zone");
    }

    @Test
    void securitySettingsAreConvertedToAccessPolicy(@TempDir Path directory) throws IOException {
        String token = "r".repeat(Secrets.MIN_LENGTH);
        Path file = Files.writeString(directory.resolve("token"), token);
        SettingSources sources =
                flag(Setting.ROOT_TOKEN_FILE, file.toString()).flag(Setting.LOCAL_HOSTS, "true");

        assertThat(Settings.from(sources).security().access())
                .isEqualTo(
                        new AccessPolicy(
                                new Secrets(List.of(token)),
                                new HostCheck(Set.of(), true),
                                false,
                                new AccessKeys(Secrets.NONE)));
        assertThat(Settings.defaults().security().access())
                .isEqualTo(
                        new AccessPolicy(
                                Secrets.NONE,
                                new HostCheck(Set.of(), false),
                                false,
                                new AccessKeys(Secrets.NONE)));
    }

    @Test
    void hostNamesHaveNoPortsOrPatterns() {
        for (String name : List.of("db.example:8101", "*.example", "http://db.example")) {
            assertThatThrownBy(() -> Settings.from(flag(Setting.HOST_NAMES, name)))
                    .hasMessageContaining("--connections.host-names");
        }
    }
}
