package coterie.http;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.Failure.ReplicaState;
import coterie.cluster.api.ListRequest;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.http.admin.BucketRoutes;
import coterie.http.admin.MemberRoutes;
import coterie.http.edge.HttpEdge;
import coterie.http.edge.Router.Route;
import coterie.http.keys.body.ContextTokens;
import coterie.http.protocol.ProblemCode;
import coterie.manual.ManualPage;
import coterie.ring.Key;
import io.vertx.core.http.HttpMethod;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Checks that {@code docs/http-api.md} and {@code openapi.json} match the code. */
class HttpApiPageTest {

    private static final ManualPage PAGE = ManualPage.named("http-api");

    /** Matches header names in source code. */
    private static final Pattern HEADER =
            Pattern.compile(
                    "\"((?:Coterie|Sec|X|Content-Security|Cross-Origin|Last)-[\\w-]+|Prefer)\""
                            + "|HttpHeaders\\.([A-Z_]+)\\b|Header\\(\"([\\w-]+)\"");

    private static ApiServer api;

    @BeforeAll
    static void start() {
        api = new ApiServer(4);
    }

    @AfterAll
    static void stop() {
        api.close();
    }

    /** Each route as its method and path. */
    private static Set<String> routes() {
        Set<String> routes = new TreeSet<>();
        for (Route route : api.routes()) {
            for (HttpMethod method : route.methods()) {
                routes.add(method + " " + route.path().template());
            }
        }
        return routes;
    }

    private static Set<String> documentedRoutes(String heading) {
        Set<String> routes = new TreeSet<>();
        for (List<String> row : PAGE.rows(heading)) {
            for (String method : ManualPage.codeSpans(row.get(0))) {
                ManualPage.codeSpans(row.get(1)).forEach(path -> routes.add(method + " " + path));
            }
        }
        return routes;
    }

    @Test
    void pageListsEveryRoute() {
        assertThat(documentedRoutes("## Routes")).isEqualTo(routes());
    }

    @Test
    void openApiListsEveryRoute() {
        Set<String> described = new TreeSet<>();
        OpenApi.DOCUMENT
                .get("paths")
                .properties()
                .forEach(path ->
                        path.getValue()
                                .propertyNames()
                                .forEach(name -> {
                                    if (!name.equals("parameters")) {
                                        described.add(
                                                name.toUpperCase(Locale.ROOT)
                                                        + " "
                                                        + path.getKey());
                                    }
                                }));
        assertThat(described).isEqualTo(routes());
    }

    @Test
    void pageListsEveryHeader() throws IOException {
        Set<String> inCode = new TreeSet<>();
        Path sources = Path.of("src", "main", "java", "coterie", "http");
        try (Stream<Path> files = Files.walk(sources)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                HEADER.matcher(Files.readString(file))
                        .results()
                        .flatMap(match -> Stream.of(match.group(1), match.group(2), match.group(3)))
                        .filter(name -> name != null && !name.equals("CLOSE")) // not a header name
                        .forEach(name -> inCode.add(lowerCase(name)));
            }
        }
        inCode.add("traceparent"); // OpenTelemetry reads it

        Set<String> documented = new TreeSet<>();
        for (String heading : List.of("## Request headers", "## Response headers")) {
            PAGE.rows(heading)
                    .forEach(row ->
                            ManualPage.codeSpans(row.getFirst())
                                    .forEach(name -> documented.add(lowerCase(name))));
        }
        assertThat(documented).isEqualTo(inCode);
    }

    private static String lowerCase(String header) {
        return header.replace('_', '-').toLowerCase(Locale.ROOT);
    }

    @Test
    void pageListsEveryProblemWithItsStatus() {
        List<String> inCode =
                Arrays.stream(ProblemCode.values())
                        .map(code -> code.status() + " " + code.code())
                        .toList();
        assertThat(
                        PAGE.rows("## Problems").stream()
                                .map(row ->
                                        String.join(
                                                " ",
                                                ManualPage.codeSpans(
                                                        row.get(0) + " " + row.get(1))))
                                .toList())
                .containsExactlyInAnyOrderElementsOf(inCode);
    }

    @Test
    void pageListsEveryReplicaState() {
        assertThat(
                        PAGE.rows("## Quorum failures").stream()
                                .flatMap(row -> ManualPage.codeSpans(row.getFirst()).stream())
                                .toList())
                .containsExactlyInAnyOrderElementsOf(
                        Arrays.stream(ReplicaState.values())
                                .map(ReplicaState::apiName)
                                .distinct()
                                .toList());
    }

    @Test
    void documentedLimitsMatchTheCode() {
        Map<String, Integer> limits =
                Map.of(
                        "bucket name", Key.MAX_BUCKET_LENGTH,
                        "key", Key.MAX_KEY_BYTES,
                        "context", ContextTokens.MAX_LENGTH,
                        "request line", HttpEdge.MAX_LINE_BYTES,
                        "all headers", HttpEdge.MAX_HEADER_BYTES,
                        "bucket properties", BucketRoutes.MAX_BODY_BYTES,
                        "member change", MemberRoutes.MAX_BODY_BYTES,
                        "keys per page", ListRequest.MAX_LIMIT,
                        "buckets with properties", ClusterMetadata.MAX_BUCKETS);
        List<String> rows =
                PAGE.rows("## Limits").stream().map(row -> row.get(0) + ": " + row.get(1)).toList();
        limits.forEach((name, limit) ->
                assertThat(rows).anyMatch(row -> row.matches(name + ": " + limit + "\\b.*")));
    }

    @Test
    void pageListsEverySuccessStatus() {
        Set<String> described = new TreeSet<>();
        OpenApi.DOCUMENT
                .get("paths")
                .findValues("responses")
                .forEach(responses -> responses.propertyNames().forEach(described::add));
        described.removeIf(status -> !status.matches("[123].*"));
        Set<String> documented = new TreeSet<>();
        PAGE.rows("## Statuses")
                .forEach(row -> documented.addAll(ManualPage.codeSpans(row.getFirst())));
        assertThat(documented).isEqualTo(described);
    }

    /** Some generated clients send every default, which would override the bucket's properties. */
    @Test
    void openApiGivesNoHeaderButTheTimeoutADefault() {
        assertThat(OpenApi.DOCUMENT.findParents("in"))
                .filteredOn(parameter ->
                        parameter.get("in").asString().equals("header")
                                && parameter.path("schema").has("default"))
                .map(parameter -> parameter.get("name").asString())
                .containsOnly("Coterie-Timeout-Ms");
    }
}
