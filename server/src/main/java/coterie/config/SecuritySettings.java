package coterie.config;

import coterie.cluster.transport.PeerAuthenticator;
import coterie.http.edge.AccessPolicy;
import coterie.http.edge.HostCheck;
import coterie.security.AccessKeys;
import coterie.security.Certificates;
import coterie.security.Pem;
import coterie.security.Secrets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The TLS and authentication settings for clients and peers.
 *
 * @param tls null without TLS
 * @param isInsecure whether the node may listen beyond loopback without protection
 */
public record SecuritySettings(
        Certificates.@Nullable Source tls,
        Secrets secrets,
        PeerAuthenticator.Rollout rollout,
        Secrets rootTokens,
        Secrets dynamoDbKeys,
        HostCheck hosts,
        boolean isInsecure) {

    /** The part of these settings that the HTTP API needs. */
    public AccessPolicy access() {
        return new AccessPolicy(
                rootTokens,
                hosts,
                tls != null && tls.clientCa() != null,
                new AccessKeys(dynamoDbKeys));
    }

    static SecuritySettings read(SettingValues values) {
        return new SecuritySettings(
                tls(values),
                Objects.requireNonNullElse(
                        values.file(Setting.SECRET_FILE, Secrets::read), Secrets.NONE),
                PeerAuthenticator.Rollout.valueOf(
                        values.choice(Setting.ROLLOUT).toUpperCase(Locale.ROOT)),
                Objects.requireNonNullElse(
                        values.file(Setting.ROOT_TOKEN_FILE, Secrets::read), Secrets.NONE),
                Objects.requireNonNullElse(
                        values.file(Setting.DYNAMODB_KEY_FILE, Secrets::read), Secrets.NONE),
                new HostCheck(hostNames(values), values.isTrue(Setting.LOCAL_HOSTS)),
                values.isTrue(Setting.INSECURE));
    }

    private static Set<String> hostNames(SettingValues values) {
        String list = Objects.requireNonNullElse(values.sources().text(Setting.HOST_NAMES), "");
        Set<String> names =
                Stream.of(list.split(",", -1))
                        .map(String::strip)
                        .filter(name -> !name.isEmpty())
                        .collect(Collectors.toSet());
        if (!names.stream().allMatch(name -> name.matches("[\\w.-]+|\\*"))) {
            values.reject(
                    Setting.HOST_NAMES,
                    "is neither * nor a list of names like db.example.com, without ports");
        }
        return names;
    }

    private static Certificates.@Nullable Source tls(SettingValues values) {
        boolean allowsTls12 = values.choice(Setting.TLS_MIN_VERSION).equals("1.2");
        List<Setting> required = List.of(Setting.TLS_CERT, Setting.TLS_KEY, Setting.TLS_CA);
        if (Stream.of(Setting.TLS_CLIENT_CA, Setting.TLS_HTTP_CERT, Setting.TLS_HTTP_KEY)
                        .anyMatch(values.sources()::has)
                || required.stream().anyMatch(values.sources()::has)) {
            required.stream()
                    .filter(setting -> !values.sources().has(setting))
                    .forEach(setting ->
                            values.reject(
                                    setting, "is missing: TLS needs tls.cert, tls.key and tls.ca"));
        }
        Path cert = certificates(values, Setting.TLS_CERT);
        Path key = key(values, Setting.TLS_KEY, cert);
        boolean hasHttpCert = values.sources().has(Setting.TLS_HTTP_CERT);
        if (hasHttpCert != values.sources().has(Setting.TLS_HTTP_KEY)) {
            values.reject(
                    hasHttpCert ? Setting.TLS_HTTP_KEY : Setting.TLS_HTTP_CERT,
                    "is missing: tls.http-cert and tls.http-key must be given together");
        }
        Path httpCert = certificates(values, Setting.TLS_HTTP_CERT);
        Path httpKey = key(values, Setting.TLS_HTTP_KEY, httpCert);
        Path ca = certificates(values, Setting.TLS_CA);
        Path clientCa = certificates(values, Setting.TLS_CLIENT_CA);
        return cert == null || key == null || ca == null
                ? null
                : new Certificates.Source(
                        cert,
                        key,
                        ca,
                        httpCert == null || httpKey == null ? cert : httpCert,
                        httpCert == null || httpKey == null ? key : httpKey,
                        clientCa,
                        allowsTls12 ? List.of("TLSv1.3", "TLSv1.2") : List.of("TLSv1.3"));
    }

    private static @Nullable Path key(SettingValues values, Setting setting, @Nullable Path cert) {
        return values.file(
                setting,
                file -> {
                    var _ =
                            cert == null
                                    ? Files.size(file)
                                    : Pem.keyManagers(Pem.certificates(cert), file);
                    return file;
                });
    }

    private static @Nullable Path certificates(SettingValues values, Setting setting) {
        return values.file(
                setting,
                file -> {
                    var _ = Pem.certificates(file);
                    return file;
                });
    }

    /** The scheme of the node's URL. */
    public String scheme() {
        return tls == null ? "http" : "https";
    }
}
