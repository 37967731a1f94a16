package coterie.cli.options;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.command.StandardStream;
import coterie.cli.command.UsageException;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.config.FileProblem;
import coterie.security.Pem;
import coterie.security.Secrets;
import coterie.text.InvisibleCharacters;
import java.io.IOException;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** The options shared by commands that connect to a cluster. */
public final class ClientOptions {

    private static final String DEFAULT_URL = "http://127.0.0.1:8101";
    private static final int MAX_PORT = 65_535;
    public static final String QUORUM_HELP =
            "strict: only primaries count; local: only those of the node's region; sloppy: fallback"
                    + " nodes count too (default: the bucket's quorum)";
    private static final String SESSION_HELP =
            "use session consistency: see everything that was read or written with"
                    + " --session before";

    @Spec(Spec.Target.MIXEE)
    @SuppressWarnings("NullAway.Init") // picocli sets it
    private CommandSpec command;

    @Option(
            names = "--url",
            paramLabel = "URL",
            description =
                    "the URL of any node, or a comma-separated list (default: $COTERIE_URL, or "
                            + DEFAULT_URL
                            + ")")
    private @Nullable String url;

    @Option(
            names = "--token-file",
            paramLabel = "FILE",
            description =
                    "a file that contains the access token (default: the token in $COTERIE_TOKEN)")
    private @Nullable Path tokenFile;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description =
                    "the CA certificates to trust for https, in PEM (default: $COTERIE_CA, or the"
                            + " system's)")
    private @Nullable Path ca;

    @Option(names = "--cert", paramLabel = "FILE", description = "a client certificate, in PEM")
    private @Nullable Path cert;

    @Option(
            names = "--cert-key",
            paramLabel = "FILE",
            description = "the private key of the client certificate, in PEM")
    private @Nullable Path certKey;

    /** Read only once, since the files may be pipes. */
    private @Nullable Credentials credentials;

    private record Credentials(String token, @Nullable SSLContext tls) {}

    public ApiClient client() {
        return new ApiClient(builder().build());
    }

    /** Returns a client that makes this many attempts for each URL, if a resend is safe. */
    public ApiClient client(int attempts) {
        return new ApiClient(builder().attempts(attempts * urls().length).build());
    }

    public MemberClients memberClients(ApiClient anyNode) {
        String[] urls = urls();
        return new MemberClients(
                anyNode,
                urls.length == 1
                        ? List.of(anyNode)
                        : Arrays.stream(urls)
                                .map(nodeUrl -> new ApiClient(builder(nodeUrl).build()))
                                .toList());
    }

    public Coterie.Builder builder() {
        return builder(urls());
    }

    private Coterie.Builder builder(String... urls) {
        Coterie.Builder builder = ApiClient.builder(urls);
        try {
            if (credentials == null) {
                credentials = readCredentials();
            }
            String token = credentials.token();
            if (!token.isEmpty()) {
                builder.token(token);
            }
            SSLContext tls = credentials.tls();
            return tls == null ? builder : builder.tls(tls);
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            throw new UsageException(e.getMessage(), e);
        }
    }

    private Credentials readCredentials() throws GeneralSecurityException {
        StandardStream.requireAtMostOneStdinArgument(command.commandLine());
        String environmentCa = System.getenv("COTERIE_CA");
        Path caFile = ca != null || environmentCa == null ? ca : Path.of(environmentCa);
        return new Credentials(
                tokenFile == null
                        ? environmentToken()
                        : read(tokenFile, Secrets::read).lines().getFirst(),
                caFile == null && cert == null && certKey == null ? null : tls(caFile));
    }

    private String environmentToken() {
        String token = InvisibleCharacters.strip(System.getenv().getOrDefault("COTERIE_TOKEN", ""));
        if (!token.matches("[!-~]*")) {
            throw new UsageException(
                    InvisibleCharacters.describe("COTERIE_TOKEN", token)
                            .orElse(
                                    "COTERIE_TOKEN must be one word of ASCII characters;"
                                            + " give a UTF-16 file with --token-file"));
        }
        return token;
    }

    private SSLContext tls(@Nullable Path caFile) throws GeneralSecurityException {
        KeyManager[] keys = null;
        if (cert != null && certKey != null) {
            List<X509Certificate> chain = read(cert, Pem::certificates);
            keys = read(certKey, file -> Pem.keyManagers(chain, file)).getKeyManagers();
        } else if (cert != null || certKey != null) {
            throw new UsageException("--cert and --cert-key must be given together");
        }
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                keys,
                caFile == null ? null : read(caFile, Pem::trustManagers).getTrustManagers(),
                null);
        return context;
    }

    private <T> T read(Path file, Codec.Conversion<Path, T> reader) {
        try {
            return reader.apply(StandardStream.resolveForReading(file));
        } catch (IOException e) {
            throw new UsageException("cannot use " + file + ": " + FileProblem.reason(e), e);
        }
    }

    private String[] urls() {
        String environment = System.getenv("COTERIE_URL");
        String urlList = url != null ? url : environment != null ? environment : DEFAULT_URL;
        String[] urls = urlList.split(",", -1);
        if (!Arrays.stream(urls).allMatch(ClientOptions::isUrl)) {
            throw new UsageException(
                    (url != null ? "--url" : "COTERIE_URL")
                            + " '"
                            + urlList
                            + "' is not http://HOST:PORT");
        }
        return urls;
    }

    private static boolean isUrl(String text) {
        try {
            URI uri = new URI(text);
            // URI.getHost() does not support underscores, which docker compose uses in host names.
            return ("http".equals(uri.getScheme()) || "https".equals(uri.getScheme()))
                    && !uri.toURL().getHost().isEmpty()
                    && uri.toURL().getPort() <= MAX_PORT
                    && uri.getQuery() == null
                    && uri.getFragment() == null;
        } catch (URISyntaxException | MalformedURLException e) {
            return false;
        }
    }

    /** Options of the commands that read or write one value. */
    public static final class Consistency {

        @Option(
                names = "--n",
                paramLabel = "N",
                description = "the number of replicas of the key (default: the bucket's n)")
        private @Nullable String n;

        @Option(names = "--quorum", paramLabel = "KIND", description = QUORUM_HELP)
        private @Nullable String quorum;

        @Option(
                names = "--context",
                paramLabel = "CONTEXT",
                description =
                        "the context of an earlier response: a read returns nothing older, and a"
                                + " write replaces the values of that response")
        private @Nullable String context;

        @Option(
                names = "--timeout-ms",
                paramLabel = "MS",
                description = "the request timeout in milliseconds: 1 to 60000 (default: 5000)")
        private @Nullable String timeoutMs;

        @Option(names = "--session", description = SESSION_HELP)
        private boolean session;

        private Map<String, String> headers() {
            Map<String, String> headers = new LinkedHashMap<>();
            putIfNotNull(headers, "Coterie-Consistency", session ? "session" : null);
            putIfNotNull(headers, "Coterie-N", n);
            putIfNotNull(headers, "Coterie-Quorum", quorum);
            putIfNotNull(headers, "Coterie-Context", context);
            putIfNotNull(headers, "Coterie-Timeout-Ms", timeoutMs);
            return headers;
        }

        /** Returns the headers of a read, including its R. */
        public Map<String, String> headers(ReadQuorum readQuorum) {
            Map<String, String> headers = headers();
            putIfNotNull(headers, "Coterie-R", readQuorum.r);
            return headers;
        }

        /** Returns the headers of a write, including its W. */
        public Map<String, String> headers(WriteQuorum writeQuorum) {
            Map<String, String> headers = headers();
            putIfNotNull(headers, "Coterie-W", writeQuorum.w);
            return headers;
        }

        public static void putIfNotNull(
                Map<String, String> headers, String name, @Nullable String value) {
            if (value != null) {
                headers.put(name, value);
            }
        }
    }

    /** The timeout of the commands that have no other {@link Consistency} option. */
    public static final class Timeout {

        @Option(
                names = "--timeout-ms",
                paramLabel = "MS",
                description =
                        "the timeout of each request in milliseconds: 1 to 60000 (default: 5000)")
        private @Nullable String millis;

        public Map<String, String> headers() {
            return millis == null ? Map.of() : Map.of(ApiClient.TIMEOUT_HEADER, millis);
        }
    }

    /** The {@code --r} option of commands that read. */
    public static final class ReadQuorum {

        @Option(
                names = "--r",
                paramLabel = "R",
                description =
                        "the number of replicas that must respond: a number, one, quorum or all"
                                + " (default: the bucket's r; more if a listing needs it)")
        private @Nullable String r;

        /** The value of {@code --r}, or null. */
        public @Nullable String r() {
            return r;
        }
    }

    /** The {@code --w} option of commands that write. */
    public static final class WriteQuorum {

        @Option(
                names = "--w",
                paramLabel = "W",
                description =
                        "the number of replicas that must store the write: a number, one, quorum or"
                                + " all (default: the bucket's w)")
        private @Nullable String w;
    }

    /** The options of the commands that read and write many keys. */
    public static final class Quorums {

        @Mixin private final ReadQuorum readQuorum = new ReadQuorum();

        @Mixin private final WriteQuorum writeQuorum = new WriteQuorum();

        @Mixin private final Timeout timeout = new Timeout();

        @Option(names = "--quorum", paramLabel = "KIND", description = QUORUM_HELP)
        private @Nullable String quorum;

        @Option(names = "--session", description = SESSION_HELP)
        private boolean session;

        public Map<String, String> headers() {
            Map<String, String> headers = new LinkedHashMap<>(timeoutHeaders());
            Consistency.putIfNotNull(headers, "Coterie-Consistency", session ? "session" : null);
            Consistency.putIfNotNull(headers, "Coterie-Quorum", quorum);
            Consistency.putIfNotNull(headers, "Coterie-R", readQuorum.r);
            Consistency.putIfNotNull(headers, "Coterie-W", writeQuorum.w);
            return headers;
        }

        /** Returns only the timeout header, since the other headers do not apply to strong keys. */
        public Map<String, String> timeoutHeaders() {
            return timeout.headers();
        }
    }
}
