package coterie.dynamodb.auth;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.dynamodb.value.DynamoException;
import coterie.dynamodb.value.ErrorType;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** The headers of a {@code POST /} that is signed with AWS Signature Version 4. */
public final class SignedRequest {

    /** The scheme of the {@code Authorization} header. */
    public static final String ALGORITHM = "AWS4-HMAC-SHA256";

    static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);
    static final int MAX_SIGNED_HEADERS = 64;

    private static final String HMAC = "HmacSHA256";
    private static final String SERVICE = "dynamodb";
    private static final String TERMINATOR = "aws4_request";
    private static final List<String> REQUIRED_HEADERS =
            List.of("host", "x-amz-date", "x-amz-target");
    private static final Pattern KEY_ID = Pattern.compile("Credential=([^/,]*)");
    private static final Pattern WHITESPACE = Pattern.compile("[ \t]+");
    private static final DateTimeFormatter TIMESTAMP =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT)
                    .withZone(ZoneOffset.UTC);

    private final String accessKeyId;
    private final List<String> scope;
    private final String timestamp;
    private final String canonicalHeaders;
    private final byte[] signature;

    /**
     * Checks everything that needs neither the secret nor the body.
     *
     * @param headers returns the values of a header, given its name in lower case
     * @throws DynamoException if the signature is malformed, omits a required header or is out of
     *     date
     */
    public SignedRequest(
            String authorization, Function<String, List<String>> headers, Instant now) {
        if (!authorization.startsWith(ALGORITHM + " ")) {
            throw incomplete("Unsupported AWS 'algorithm': only " + ALGORITHM + " is supported.");
        }
        String[] parameters = authorization.substring(ALGORITHM.length()).split(",", -1);
        List<String> credential = List.of(parameter(parameters, "Credential").split("/", -1));
        if (credential.size() != 5) {
            throw incomplete(
                    "Credential must have exactly 5 slash-delimited elements,"
                            + " e.g. keyid/date/region/service/term");
        }
        this.accessKeyId = credential.getFirst();
        this.scope = credential.subList(1, 5);
        this.signature = parameter(parameters, "Signature").getBytes(ISO_8859_1);
        this.canonicalHeaders = canonicalHeaders(parameter(parameters, "SignedHeaders"), headers);
        this.timestamp = String.join(",", headers.apply("x-amz-date"));
        checkTime(now);
        checkScope();
    }

    public String accessKeyId() {
        return accessKeyId;
    }

    /**
     * Returns the unverified access key id in an {@code Authorization} header, or an empty string.
     */
    public static String claimedKeyId(String authorization) {
        Matcher id = KEY_ID.matcher(authorization);
        return id.find() ? id.group(1) : "";
    }

    /** Whether one of the secrets has signed these headers and this body. */
    public boolean isSignedBy(List<String> secrets, byte[] body) {
        try {
            String canonicalRequest = "POST\n/\n\n" + canonicalHeaders + "\n" + sha256(body);
            String stringToSign =
                    String.join(
                            "\n",
                            ALGORITHM,
                            timestamp,
                            String.join("/", scope),
                            sha256(canonicalRequest.getBytes(ISO_8859_1)));
            Mac mac = Mac.getInstance(HMAC);
            boolean matches = false;
            for (String secret : secrets) {
                byte[] key = ("AWS4" + secret).getBytes(ISO_8859_1);
                for (String part : scope) {
                    key = hmac(mac, key, part);
                }
                String expected = HexFormat.of().formatHex(hmac(mac, key, stringToSign));
                matches |= MessageDigest.isEqual(expected.getBytes(ISO_8859_1), signature);
            }
            return matches;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("every JDK has SHA-256 and " + HMAC, e);
        }
    }

    private static String parameter(String[] parameters, String name) {
        String prefix = name + "=";
        for (String parameter : parameters) {
            String text = parameter.strip();
            if (text.startsWith(prefix)) {
                return text.substring(prefix.length());
            }
        }
        throw incomplete("Authorization header requires '" + name + "' parameter.");
    }

    private static String canonicalHeaders(
            String signedHeaders, Function<String, List<String>> headers) {
        List<String> names = List.of(signedHeaders.toLowerCase(Locale.ROOT).split(";", -1));
        // Repeating the name of a long header would multiply the memory that a request takes.
        if (names.size() > MAX_SIGNED_HEADERS || Set.copyOf(names).size() < names.size()) {
            throw incomplete(
                    "SignedHeaders must name at most "
                            + MAX_SIGNED_HEADERS
                            + " headers, each once.");
        }
        for (String required : REQUIRED_HEADERS) {
            if (!names.contains(required)) {
                throw incomplete(
                        "'" + required + "' must be a 'SignedHeader' in the AWS Authorization.");
            }
        }
        StringBuilder lines = new StringBuilder();
        for (String name : names) {
            String values = String.join(",", headers.apply(name)).strip();
            lines.append(name)
                    .append(':')
                    .append(WHITESPACE.matcher(values).replaceAll(" "))
                    .append('\n');
        }
        return lines.append('\n').append(signedHeaders).toString();
    }

    /** SDKs recognize these messages, and correct their clocks by the {@code Date} header. */
    private void checkTime(Instant now) {
        Instant signedAt;
        try {
            signedAt = TIMESTAMP.parse(timestamp, Instant::from);
        } catch (DateTimeException _) {
            throw invalid(
                    "X-Amz-Date must be in ISO-8601 'basic format'. Got '" + timestamp + "'.");
        }
        Instant earliest = now.minus(MAX_CLOCK_SKEW);
        if (signedAt.isBefore(earliest)) {
            throw invalid(
                    "Signature expired: %s is now earlier than %s (%s - 15 min.)"
                            .formatted(
                                    timestamp, TIMESTAMP.format(earliest), TIMESTAMP.format(now)));
        }
        Instant latest = now.plus(MAX_CLOCK_SKEW);
        if (signedAt.isAfter(latest)) {
            throw invalid(
                    "Signature not yet current: %s is still later than %s (%s + 15 min.)"
                            .formatted(timestamp, TIMESTAMP.format(latest), TIMESTAMP.format(now)));
        }
    }

    private void checkScope() {
        if (!timestamp.startsWith(scope.getFirst() + "T")) {
            throw invalid("Date in Credential scope does not match YYYYMMDD from X-Amz-Date.");
        }
        if (!scope.get(2).equals(SERVICE)) {
            throw invalid("Credential should be scoped to correct service: '" + SERVICE + "'.");
        }
        if (!scope.getLast().equals(TERMINATOR)) {
            throw invalid(
                    "Credential should be scoped with a valid terminator: '" + TERMINATOR + "'.");
        }
    }

    private static String sha256(byte[] bytes) throws GeneralSecurityException {
        return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
    }

    private static byte[] hmac(Mac mac, byte[] key, String text) throws GeneralSecurityException {
        mac.init(new SecretKeySpec(key, HMAC));
        return mac.doFinal(text.getBytes(ISO_8859_1));
    }

    private static DynamoException incomplete(String message) {
        return new DynamoException(ErrorType.INCOMPLETE_SIGNATURE, message);
    }

    private static DynamoException invalid(String message) {
        return new DynamoException(ErrorType.INVALID_SIGNATURE, message);
    }
}
