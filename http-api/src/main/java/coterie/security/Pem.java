package coterie.security;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import coterie.text.Encodings;
import coterie.vertx.VertxInternals;
import io.vertx.core.VertxException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.RSAKey;
import java.security.spec.KeySpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * Reads certificates and keys from PEM files. One file may contain both. Error messages never quote
 * a file's contents.
 */
public final class Pem {

    private static final char[] NO_PASSWORD = {};

    private static final Pattern BLOCK =
            Pattern.compile("-----BEGIN ([A-Z0-9 ]+)-----(.*?)-----END \\1-----", Pattern.DOTALL);

    private static final List<String> KEY_TYPES = List.of("RSA", "EC", "EdDSA", "RSASSA-PSS");

    private Pem() {}

    /** Reads all certificates in a file, and fails if there are none. */
    public static List<X509Certificate> certificates(Path file) throws IOException {
        String text = read(file);
        List<MatchResult> blocks = BLOCK.matcher(text).results().toList();
        if (text.split("-----BEGIN ", -1).length - 1 > blocks.size()) {
            throw new IOException("it is truncated: a BEGIN line has no END line");
        }
        // A file without PEM blocks may be in DER format.
        String encoded =
                blocks.isEmpty()
                        ? text
                        : blocks.stream()
                                .filter(block ->
                                        !block.group(1).matches(".*(KEY|PARAMETERS|REQUEST|CRL)"))
                                .map(block -> block.group() + "\n")
                                .collect(Collectors.joining());
        try {
            List<X509Certificate> certificates =
                    CertificateFactory.getInstance("X.509")
                            .generateCertificates(
                                    new ByteArrayInputStream(encoded.getBytes(ISO_8859_1)))
                            .stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            if (certificates.isEmpty()) {
                throw new IOException("it contains no certificate");
            }
            return certificates;
        } catch (CertificateException e) {
            throw new IOException(
                    "it contains something other than PEM certificates; convert a PKCS #12 file with"
                            + " 'openssl pkcs12 -noenc'",
                    e);
        }
    }

    /** Sorts the certificates as TLS requires: each one before its issuer. */
    static List<X509Certificate> sortIntoChain(List<X509Certificate> certificates) {
        List<X509Certificate> remaining =
                new ArrayList<>(certificates.stream().distinct().toList());
        List<X509Certificate> chain = new ArrayList<>();
        while (!remaining.isEmpty()) {
            X509Certificate next =
                    remaining.stream()
                            .min(
                                    Comparator.comparing(
                                            candidate -> isIssuerOfAnother(candidate, remaining)))
                            .orElseThrow();
            chain.add(next);
            remaining.remove(next);
        }
        return chain;
    }

    private static boolean isIssuerOfAnother(
            X509Certificate issuer, List<X509Certificate> certificates) {
        return certificates.stream()
                .anyMatch(other -> !other.equals(issuer) && hasSigned(issuer, other));
    }

    static boolean hasSigned(X509Certificate issuer, X509Certificate certificate) {
        try {
            certificate.verify(issuer.getPublicKey());
            return true;
        } catch (GeneralSecurityException _) {
            return false;
        }
    }

    /** Creates trust managers that trust only the CAs in the file. */
    public static TrustManagerFactory trustManagers(Path file) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate ca : certificates(file)) {
                store.setCertificateEntry("authority-" + store.size(), ca);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            return trust;
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /**
     * Creates key managers from a certificate chain, in any order, and the private key of its leaf.
     */
    public static KeyManagerFactory keyManagers(List<X509Certificate> certificates, Path keyFile)
            throws IOException {
        List<X509Certificate> chain = sortIntoChain(certificates);
        PrivateKey key = key(keyFile);
        if (!isKeyOf(chain.getFirst(), key)) {
            throw new IOException(
                    "its %s key is not the key of the certificate '%s'"
                            .formatted(
                                    key.getAlgorithm(),
                                    chain.getFirst().getSubjectX500Principal()));
        }
        try {
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setKeyEntry(
                    "private-key", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(store, NO_PASSWORD);
            return keys;
        } catch (GeneralSecurityException e) {
            throw new IOException("it is not a key for this certificate", e);
        }
    }

    private static PrivateKey key(Path file) throws IOException {
        MatchResult block =
                BLOCK.matcher(read(file))
                        .results()
                        .filter(candidate -> candidate.group(1).endsWith("PRIVATE KEY"))
                        .findFirst()
                        .orElseThrow(() -> new IOException("it contains no private key in PEM"));
        if (block.group(1).startsWith("ENCRYPTED") || block.group(2).contains(",ENCRYPTED")) {
            throw new IOException("its key is encrypted; decrypt it with 'openssl pkey'");
        }
        for (String type : KEY_TYPES) {
            try {
                return KeyFactory.getInstance(type).generatePrivate(spec(block));
            } catch (GeneralSecurityException | VertxException | IllegalArgumentException _) {
                // Tries the next type, because the JDK cannot detect a key's type.
            }
        }
        throw new IOException("its key is corrupt, or not an RSA, EC, Ed25519 or Ed448 key");
    }

    /** The JDK parses only PKCS #8, so Vert.x parses OpenSSL's two older formats. */
    private static KeySpec spec(MatchResult block) {
        byte[] der = Base64.getMimeDecoder().decode(block.group(2));
        return switch (block.group(1)) {
            case "RSA PRIVATE KEY" -> VertxInternals.parseRsaKey(der);
            case "EC PRIVATE KEY" -> VertxInternals.parseEcKey(der);
            default -> new PKCS8EncodedKeySpec(der);
        };
    }

    private static boolean isKeyOf(X509Certificate certificate, PrivateKey key) throws IOException {
        if (key instanceof RSAKey privateKey) {
            return certificate.getPublicKey() instanceof RSAKey publicKey
                    && publicKey.getModulus().equals(privateKey.getModulus());
        }
        if (!key.getAlgorithm().equals(certificate.getPublicKey().getAlgorithm())) {
            return false;
        }
        try {
            Signature signature =
                    Signature.getInstance(
                            key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "EdDSA");
            signature.initSign(key);
            signature.update((byte) 0);
            byte[] signed = signature.sign();
            signature.initVerify(certificate.getPublicKey());
            signature.update((byte) 0);
            return signature.verify(signed);
        } catch (GeneralSecurityException e) {
            throw new IOException(
                    "its curve is not the certificate's, or not P-256, P-384, P-521, Ed25519 or Ed448",
                    e);
        }
    }

    private static String read(Path file) throws IOException {
        return Encodings.decode(Files.readAllBytes(file), ISO_8859_1);
    }
}
