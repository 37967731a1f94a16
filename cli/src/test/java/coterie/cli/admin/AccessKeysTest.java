package coterie.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.ResponseJson;
import coterie.cli.testkit.EmbeddedCluster;
import coterie.cluster.transport.TestCertificateAuthority;
import coterie.config.Setting;
import coterie.config.SettingSources;
import io.netty.pkitesting.X509Bundle;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import tools.jackson.databind.JsonNode;

/**
 * Tests requests that the AWS SDK has signed, sent over TLS and HTTP/2. They describe a table that
 * does not exist, so ResourceNotFoundException shows that a signature was accepted.
 */
@Tag("ci")
class AccessKeysTest {

    private static final String DESCRIBE = "DynamoDB_20120810.DescribeTable";
    private static final String ORDERS = "{\"TableName\":\"orders\"}";
    private static final String ERROR_FOR_VALID_SIGNATURE = "ResourceNotFoundException";
    private static final String ERROR_FOR_INVALID_SIGNATURE = "UnrecognizedClientException";

    @TempDir private static Path directory;
    @AutoClose private static EmbeddedCluster cluster;
    @AutoClose private static HttpClient http;

    @BeforeAll
    static void start() throws Exception {
        TestCertificateAuthority ca = TestCertificateAuthority.named("nodes");
        X509Bundle node = ca.issueCertificate("n1");
        cluster =
                new EmbeddedCluster(
                        directory,
                        1,
                        new SettingSources()
                                .flag(Setting.TLS_CA, file("ca", ca.root().getCertificatePathPEM()))
                                .flag(Setting.TLS_CERT, file("cert", node.getCertificatePathPEM()))
                                .flag(Setting.TLS_KEY, file("key", node.getPrivateKeyPEM()))
                                .flag(Setting.ROOT_TOKEN_FILE, file("root", "r".repeat(32)))
                                .flag(Setting.DYNAMODB_KEY_FILE, file("master", "m".repeat(32))));
        SSLContext tls = SSLContext.getInstance("TLS");
        tls.init(null, ca.root().toTrustManagerFactory().getTrustManagers(), null);
        http = HttpClient.newBuilder().sslContext(tls).build();
        runTokenCommand("create ops --role=admin");
    }

    private static String file(String name, String text) throws IOException {
        return Files.writeString(directory.resolve(name), text).toString();
    }

    private static String runTokenCommand(String arguments) {
        Stream<Object> access =
                Stream.of(
                        "--ca", directory.resolve("ca"), "--token-file", directory.resolve("root"));
        return cluster.run(
                        0,
                        Stream.concat(Stream.of(("token " + arguments).split(" ", -1)), access)
                                .toArray())
                .assertSuccess()
                .strip();
    }

    private static JsonNode send(HttpRequest.Builder request) throws Exception {
        HttpResponse<byte[]> response =
                http.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
        assertThat(response.version()).isEqualTo(HttpClient.Version.HTTP_2);
        return ResponseJson.parse(response.body());
    }

    private static JsonNode accessKey(String token) throws Exception {
        return send(
                HttpRequest.newBuilder(URI.create(cluster.url(0) + "/v1/caller/access-key"))
                        .header("Authorization", "Bearer " + token));
    }

    private static HttpRequest.Builder signed(JsonNode key) {
        URI uri = URI.create(cluster.url(0) + "/");
        HttpRequest.Builder request =
                HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofString(ORDERS));
        SdkHttpRequest unsigned =
                SdkHttpRequest.builder()
                        .uri(uri)
                        .method(SdkHttpMethod.POST)
                        .putHeader("X-Amz-Target", DESCRIBE)
                        .build();
        AwsBasicCredentials identity =
                AwsBasicCredentials.create(
                        key.path("accessKeyId").asString(), key.path("secretAccessKey").asString());
        AwsV4HttpSigner.create()
                .sign(r ->
                        r.identity(identity)
                                .request(unsigned)
                                .payload(ContentStreamProvider.fromUtf8String(ORDERS))
                                .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "dynamodb")
                                .putProperty(AwsV4HttpSigner.REGION_NAME, "anywhere"))
                .request()
                .forEachHeader((name, values) -> {
                    if (!name.equals("Host")) {
                        request.header(name, values.getFirst());
                    }
                });
        return request;
    }

    private static String sendAndGetErrorType(HttpRequest.Builder request) throws Exception {
        return send(request).path("__type").asString().replaceFirst(".*#", "");
    }

    @Test
    void aSignatureIsValidOnlyForItsBodyAndOperation() throws Exception {
        JsonNode key = accessKey(runTokenCommand("create app --role=admin"));

        assertThat(sendAndGetErrorType(signed(key))).isEqualTo(ERROR_FOR_VALID_SIGNATURE);
        assertThat(
                        sendAndGetErrorType(
                                signed(key)
                                        .POST(
                                                HttpRequest.BodyPublishers.ofString(
                                                        ORDERS.replace("orders", "people")))))
                .isEqualTo(ERROR_FOR_INVALID_SIGNATURE);
        assertThat(
                        sendAndGetErrorType(
                                signed(key)
                                        .setHeader(
                                                "X-Amz-Target",
                                                DESCRIBE.replace("Describe", "Delete"))))
                .isEqualTo(ERROR_FOR_INVALID_SIGNATURE);
    }

    @Test
    void accessKeyIsRevokedWithItsTokenEvenIfNameIsReused() throws Exception {
        JsonNode first = accessKey(runTokenCommand("create shop --role=read"));
        JsonNode rotated = accessKey(runTokenCommand("rotate shop --keep-previous"));
        assertThat(sendAndGetErrorType(signed(first))).isEqualTo(ERROR_FOR_VALID_SIGNATURE);
        assertThat(sendAndGetErrorType(signed(rotated))).isEqualTo(ERROR_FOR_VALID_SIGNATURE);

        runTokenCommand("revoke shop");
        JsonNode reused = accessKey(runTokenCommand("create shop --role=read:other"));

        assertThat(sendAndGetErrorType(signed(first))).isEqualTo(ERROR_FOR_INVALID_SIGNATURE);
        assertThat(sendAndGetErrorType(signed(rotated))).isEqualTo(ERROR_FOR_INVALID_SIGNATURE);
        assertThat(sendAndGetErrorType(signed(reused))).isEqualTo("AccessDeniedException");
    }
}
