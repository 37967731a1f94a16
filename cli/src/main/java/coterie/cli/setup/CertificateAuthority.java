package coterie.cli.setup;

import static java.nio.charset.StandardCharsets.UTF_8;

import coterie.config.FileProblem;
import coterie.security.Pem;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.CertificateEncodingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.UUID;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/**
 * A cluster's CA. The JDK has no API that signs certificates, so this runs {@code keytool}, which
 * belongs to {@code java.base} and is therefore also in a JRE and in the bundled runtime.
 */
final class CertificateAuthority {

    private static final int CA_DAYS = 7300;

    /** Apple's systems reject a server certificate that lasts more than 825 days. */
    private static final int NODE_DAYS = 731;

    /** Validity starts a day early, in case a host's clock is behind. */
    private static final String COMMON_OPTIONS =
            "-J-XX:TieredStopAtLevel=1 -genkeypair -alias new -keyalg EC -groupname secp256r1"
                    + " -startdate -1d -storepass:env STORE_PASSWORD";

    private record CertifiedKey(PrivateKey key, X509Certificate certificate) {

        String certificatePem() throws IOException {
            try {
                return pem("CERTIFICATE", certificate.getEncoded());
            } catch (CertificateEncodingException e) {
                throw new IOException("cannot encode a certificate", e);
            }
        }

        String privatePem() throws IOException {
            return certificatePem() + pem("PRIVATE KEY", key.getEncoded());
        }
    }

    private final CertifiedKey ca;

    private CertificateAuthority(CertifiedKey ca) {
        this.ca = ca;
    }

    /** The name is unique, so that a client can trust several clusters. */
    static CertificateAuthority create() throws IOException {
        return create(CA_DAYS);
    }

    static CertificateAuthority create(int days) throws IOException {
        return new CertificateAuthority(
                generate(
                        null,
                        "-dname CN=coterie-%s -validity %s".formatted(UUID.randomUUID(), days)
                                + " -ext bc:c=ca:true,pathlen:0 -ext ku:c=keyCertSign,cRLSign"));
    }

    /** Reads a file with the contents of {@link #privatePem}. */
    static CertificateAuthority read(Path file) throws IOException {
        try {
            X509Certificate certificate = Pem.certificates(file).getFirst();
            var keys =
                    (X509KeyManager)
                            Pem.keyManagers(List.of(certificate), file).getKeyManagers()[0];
            String alias =
                    keys.chooseServerAlias(certificate.getPublicKey().getAlgorithm(), null, null);
            return new CertificateAuthority(
                    new CertifiedKey(keys.getPrivateKey(alias), certificate));
        } catch (IOException e) {
            throw new IOException(file + ": " + FileProblem.reason(e), e);
        }
    }

    String certificatePem() throws IOException {
        return ca.certificatePem();
    }

    /** The certificate and its key. */
    String privatePem() throws IOException {
        return ca.privatePem();
    }

    /** Returns a certificate and its new key. It expires before the CA. */
    String issue(Host host) throws IOException {
        Instant end = ca.certificate().getNotAfter().toInstant();
        long days = Math.min(NODE_DAYS, Duration.between(Instant.now(), end).toDays());
        if (days <= 1) {
            throw new IOException(
                    "the CA is valid only until "
                            + end
                            + "; to change the CA, see docs/security.md#tls");
        }
        String options =
                "-signer ca -dname CN=%s -validity %s -ext san=%s"
                                .formatted(host.id(), days, host.subjectAlternativeName())
                        + " -ext bc:c=ca:false -ext ku:c=digitalSignature"
                        + " -ext eku=serverAuth,clientAuth";
        return generate(ca, options).privatePem();
    }

    /** The password is never stored, so a file that a killed command leaves reveals no key. */
    private static CertifiedKey generate(@Nullable CertifiedKey signer, String options)
            throws IOException {
        char[] password = UUID.randomUUID().toString().toCharArray();
        Path file = Files.createTempFile("coterie-setup", ".p12");
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            if (signer != null) {
                X509Certificate[] chain = {signer.certificate()};
                store.setKeyEntry("ca", signer.key(), password, chain);
            }
            try (OutputStream out = Files.newOutputStream(file)) {
                store.store(out, password);
            }
            runKeytool(file, new String(password), options);
            KeyStore result = KeyStore.getInstance(file.toFile(), password);
            return new CertifiedKey(
                    (PrivateKey) result.getKey("new", password),
                    (X509Certificate) result.getCertificate("new"));
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a certificate: " + e.getMessage(), e);
        } finally {
            Files.deleteIfExists(file);
        }
    }

    private static void runKeytool(Path store, String password, String options) throws IOException {
        Path keytool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        List<String> command = new ArrayList<>(List.of(keytool.toString()));
        command.addAll(List.of((COMMON_OPTIONS + " " + options).split(" ", -1)));
        command.addAll(List.of("-keystore", store.toString()));
        ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
        builder.environment().put("STORE_PASSWORD", password);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        if (process.onExit().join().exitValue() != 0) {
            throw new IOException(keytool + " failed: " + output.strip());
        }
    }

    private static String pem(String label, byte[] der) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(der);
        return "-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n";
    }
}
