package coterie.cli.backup.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import coterie.cli.testkit.S3Settings;
import coterie.ring.await.Await;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.S3Client;

/** The S3 store with a faulty server, which grants only PutObject and GetObject. */
@Tag("ci")
class S3FaultsTest {

    private static final String NAME = BackupManifest.NAME;
    private static final String PATH = "/backups/" + NAME;

    /** Each applies to one upload, or to one download of an object that exists. */
    enum Fault {
        NONE,
        UNAVAILABLE,
        CONFLICT,
        LOST_RESPONSE,
        NO_CONDITIONS,
        IGNORED_CONDITION,
        OTHER_WRITER,
        STALL,
        ONE_BYTE,
        NO_BYTES,
        IGNORED_RANGE
    }

    private record StoredObject(String text, String uploadId) {}

    private final Map<String, StoredObject> objects = new ConcurrentHashMap<>();
    private final Queue<Fault> uploadFaults = new ConcurrentLinkedQueue<>();
    private final Queue<Fault> downloadFaults = new ConcurrentLinkedQueue<>();

    @TempDir private Path work;
    @AutoClose private S3Settings settings;
    @AutoClose private BackupStore store;
    private HttpServer server;
    private Duration timeout = Await.LIMIT;
    private Duration waited = Duration.ZERO;
    private volatile Headers lastUpload;

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    switch (exchange.getRequestMethod()) {
                        case "PUT" -> onPut(exchange);
                        case "GET" -> onGet(exchange);
                        default -> reject(exchange, 403, "AccessDenied");
                    }
                });
        server.start();
        settings = new S3Settings(server.getAddress().getPort());
        store = newStore(S3Encryption.DEFAULT);
    }

    /** A request that times out without a stall is retried too, so the test still passes. */
    private void useShortTimeout() throws IOException {
        store.close();
        timeout = Duration.ofSeconds(2);
        store = newStore(S3Encryption.DEFAULT);
    }

    private BackupStore newStore(S3Encryption encryption) {
        S3Retries retries =
                new S3Retries(() -> waited.toNanos(), time -> waited = waited.plus(time));
        return new S3Store("backups", "", timeout, encryption, retries);
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private void onPut(HttpExchange exchange) throws IOException {
        Fault fault = Objects.requireNonNullElse(uploadFaults.poll(), Fault.NONE);
        String path = exchange.getRequestURI().getPath();
        lastUpload = exchange.getRequestHeaders();
        boolean isConditional = exchange.getRequestHeaders().containsKey("If-None-Match");
        if (fault == Fault.STALL) {
            return;
        }
        String text = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
        if (fault == Fault.OTHER_WRITER) {
            objects.put(path, new StoredObject("other", "other"));
        }
        if (fault == Fault.UNAVAILABLE) {
            reject(exchange, 503, "ServiceUnavailable");
        } else if (fault == Fault.CONFLICT) {
            reject(exchange, 409, "ConditionalRequestConflict");
        } else if (fault == Fault.NO_CONDITIONS && isConditional) {
            uploadFaults.add(fault);
            reject(exchange, 501, "NotImplemented");
        } else if (fault != Fault.IGNORED_CONDITION && isConditional && objects.containsKey(path)) {
            reject(exchange, 412, "PreconditionFailed");
        } else {
            String id = exchange.getRequestHeaders().getFirst("x-amz-meta-coterie-upload");
            objects.put(path, new StoredObject(text, id));
            if (fault != Fault.LOST_RESPONSE) {
                exchange.sendResponseHeaders(200, -1);
            }
            exchange.close();
        }
    }

    private void onGet(HttpExchange exchange) throws IOException {
        StoredObject object = objects.get(exchange.getRequestURI().getPath());
        if (object == null) {
            reject(exchange, 403, "AccessDenied");
            return;
        }
        Fault fault = Objects.requireNonNullElse(downloadFaults.poll(), Fault.NONE);
        if (fault == Fault.UNAVAILABLE) {
            reject(exchange, 502, "BadGateway");
            return;
        }
        byte[] bytes = object.text().getBytes(UTF_8);
        String range = exchange.getRequestHeaders().getFirst("Range");
        boolean isPartial = range != null && fault != Fault.IGNORED_RANGE;
        int from = isPartial ? Integer.parseInt(range.replaceAll("\\D", "")) : 0;
        int length = bytes.length - from;
        if (isPartial) {
            exchange.getResponseHeaders()
                    .add(
                            "Content-Range",
                            "bytes " + from + "-" + (bytes.length - 1) + "/" + bytes.length);
        }
        exchange.getResponseHeaders().add("x-amz-meta-coterie-upload", object.uploadId());
        exchange.sendResponseHeaders(isPartial ? 206 : 200, length == 0 ? -1 : length);
        int sent =
                switch (fault) {
                    case NO_BYTES -> 0;
                    case ONE_BYTE, STALL -> 1;
                    default -> length;
                };
        if (length > 0) {
            exchange.getResponseBody().write(bytes, from, sent);
            exchange.getResponseBody().flush();
        }
        if (fault != Fault.STALL) {
            exchange.close();
        }
    }

    private static void reject(HttpExchange exchange, int status, String code) throws IOException {
        byte[] body = ("<Error><Code>" + code + "</Code></Error>").getBytes(UTF_8);
        exchange.sendResponseHeaders(status, body.length);
        exchange.getResponseBody().write(body);
        exchange.close();
    }

    private void put(String text) throws IOException {
        store.put(NAME, Files.writeString(work.resolve("file"), text));
    }

    private String read() throws IOException {
        try (InputStream in = store.open(NAME)) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    @Test
    void putObjectAndGetObjectSuffice() throws IOException {
        store.prepareForBackup();
        assertThatIOException().isThrownBy(this::read).withMessageContaining("missing file");
        put("text");

        assertThat(read()).isEqualTo("text");
        assertThatIOException().isThrownBy(store::prepareForBackup);
    }

    @ParameterizedTest
    @EnumSource(names = {"UNAVAILABLE", "CONFLICT", "LOST_RESPONSE", "NO_CONDITIONS", "STALL"})
    void anUploadSucceedsDespiteAFault(Fault fault) throws IOException {
        if (fault == Fault.STALL) {
            useShortTimeout();
        }
        uploadFaults.add(fault);

        put("text");

        assertThat(read()).isEqualTo("text");
    }

    @Test
    void uploadsAndDownloadsOutlastAnOutageOfMinutes() throws IOException {
        uploadFaults.addAll(Collections.nCopies(30, Fault.UNAVAILABLE));
        put("text");
        assertThat(waited).isGreaterThan(Duration.ofMinutes(5));

        downloadFaults.addAll(List.of(Fault.UNAVAILABLE, Fault.ONE_BYTE));
        downloadFaults.addAll(Collections.nCopies(30, Fault.UNAVAILABLE));
        assertThat(read()).isEqualTo("text");
    }

    @Test
    void aLongerOutageIsWaitedForOnlyOnce() {
        server.stop(0);

        assertThatIOException().isThrownBy(() -> put("text"));
        assertThatIOException().isThrownBy(() -> store.delete(NAME));

        assertThat(waited).isBetween(S3Retries.MAX_OUTAGE, S3Retries.MAX_OUTAGE.plusMinutes(1));
    }

    @ParameterizedTest
    @ValueSource(strings = {"legacy", "standard", "adaptive"})
    void theConfiguredNumberOfAttemptsReplacesTheTimeLimit(String mode) {
        settings.set("aws.retryMode", mode);
        settings.set("aws.maxAttempts", "3");
        uploadFaults.addAll(Collections.nCopies(10, Fault.UNAVAILABLE));

        assertThatIOException().isThrownBy(() -> put("text")).withMessageContaining("Unavailable");

        assertThat(uploadFaults).hasSize(7);
    }

    private void setProfile(String text) throws IOException {
        settings.set(
                "aws.configFile",
                Files.writeString(work.resolve("config"), "[default]\n" + text).toString());
    }

    @ParameterizedTest
    @ValueSource(strings = {"max_attempts = wrong", "s3 =\n  addressing_style = wrong"})
    void anInvalidSettingIsNamed(String setting) throws IOException {
        setProfile(setting);

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContaining("'wrong'");
    }

    @ParameterizedTest
    @CsvSource({"virtual, backups.localhost", "path, localhost", "auto, localhost"})
    void theProfileSelectsTheAddressingStyle(String style, String host) throws IOException {
        setProfile("s3 =\n  addressing_style = " + style);

        try (S3Client client = S3Clients.create(Duration.ofSeconds(2))) {
            assertThat(client.utilities().getUrl(url -> url.bucket("backups").key("k")))
                    .hasHost(host);
        }
    }

    @Test
    void uploadsRequestTheEncryptionAndAreSignedForTheRegion() throws IOException {
        settings.set("aws.region", "eu-north-1");
        try (BackupStore encrypted = newStore(new S3Encryption("aws:kms", "alias/k"))) {
            encrypted.child("monday").prepareForBackup();
        }

        assertThat(lastUpload.getFirst("x-amz-server-side-encryption")).isEqualTo("aws:kms");
        assertThat(lastUpload.getFirst("x-amz-server-side-encryption-aws-kms-key-id"))
                .isEqualTo("alias/k");
        assertThat(lastUpload.getFirst("Authorization")).contains("/eu-north-1/");
    }

    @Test
    void aWriterThatLosesARaceFails() throws IOException {
        uploadFaults.add(Fault.OTHER_WRITER);

        assertThatIOException().isThrownBy(() -> put("text")).withMessageContaining("exists");
        assertThat(read()).isEqualTo("other");
    }

    @Test
    void aServerThatIgnoresTheConditionKeepsItsBackup() throws IOException {
        put("first");
        uploadFaults.add(Fault.IGNORED_CONDITION);

        assertThatIOException().isThrownBy(() -> put("second")).withMessageContaining("exists");
        assertThat(read()).isEqualTo("first");
    }

    @Test
    void aDownloadIsResumedWhileItMakesProgress() throws IOException {
        objects.put(PATH, new StoredObject("abcdefghijklmnopqrstuvwxyz", ""));
        useShortTimeout();
        downloadFaults.add(Fault.STALL);
        Stream.generate(() -> Fault.ONE_BYTE).limit(10).forEach(downloadFaults::add);

        assertThat(read()).isEqualTo("abcdefghijklmnopqrstuvwxyz");
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_BYTES", "IGNORED_RANGE"})
    void aDownloadThatCannotBeResumedFails(Fault fault) {
        objects.put(PATH, new StoredObject("text", ""));
        downloadFaults.add(Fault.ONE_BYTE);
        Stream.generate(() -> fault).limit(100).forEach(downloadFaults::add);

        assertThatIOException()
                .isThrownBy(this::read)
                .withMessageContaining("s3://backups/backup.json stopped after 1 bytes");
    }

    @Test
    void missingCredentialsAreReportedWithoutTheSecretsOfOtherProfiles() throws IOException {
        String profile = "[other]\naws_access_key_id=a\naws_secret_access_key=other-secret\n";
        Path file = Files.writeString(work.resolve("credentials"), profile);
        settings.set("aws.sharedCredentialsFile", file.toString());
        settings.set("aws.accessKeyId", "");

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContaining("no credentials were found")
                .withMessageNotContaining("other-secret");
    }

    @Test
    void anUnreachableEndpointIsReportedBeforeTheBackup() {
        String endpoint = "http://localhost:" + server.getAddress().getPort();
        server.stop(0);

        assertThatIOException()
                .isThrownBy(store::prepareForBackup)
                .withMessageContainingAll("s3://backups at " + endpoint, "refused");
    }
}
