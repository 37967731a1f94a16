package coterie.security;

import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.impl.KeyStoreHelper;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.TrustManagerFactory;

/**
 * Reads certificates and keys from PEM files. Messages say what is wrong, and never what a file
 * holds.
 */
public final class Pem {

    private static final char[] NO_PASSWORD = {};

    private Pem() {}

    /** All certificates of a file, one at least. */
    public static List<X509Certificate> certificates(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            List<X509Certificate> all =
                    CertificateFactory.getInstance("X.509").generateCertificates(in).stream()
                            .map(X509Certificate.class::cast)
                            .toList();
            if (all.isEmpty()) {
                throw new IOException("it contains no certificate");
            }
            return all;
        } catch (CertificateException e) {
            throw new IOException("it contains something other than PEM certificates", e);
        }
    }

    /** What trusts the authorities of a file, and no others. */
    public static TrustManagerFactory authorities(Path file) throws IOException {
        try {
            KeyStore store = KeyStore.getInstance("PKCS12");
            store.load(null, null);
            for (X509Certificate authority : certificates(file)) {
                store.setCertificateEntry("authority-" + store.size(), authority);
            }
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(store);
            return trust;
        } catch (GeneralSecurityException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** A chain of certificates with the private key of its first one. */
    public static KeyManagerFactory keys(List<X509Certificate> chain, Path keyFile)
            throws IOException {
        try {
            PrivateKey key = key(chain.getFirst(), keyFile);
            if (!isKeyOf(chain.getFirst(), key)) {
                throw new IOException(
                        "it is not the key of " + chain.getFirst().getSubjectX500Principal());
            }
            KeyStore store = KeyStore.getInstance("JKS");
            store.load(null, null);
            store.setKeyEntry("own", key, NO_PASSWORD, chain.toArray(X509Certificate[]::new));
            KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
            keys.init(store, NO_PASSWORD);
            return keys;
        } catch (GeneralSecurityException e) {
            throw new IOException("it is not a key for this certificate", e);
        }
    }

    /** Vert.x reads all three forms that OpenSSL writes, and the JDK only PKCS #8. */
    private static PrivateKey key(X509Certificate certificate, Path file) throws IOException {
        Buffer key = Buffer.buffer(Files.readAllBytes(file));
        try {
            String encoded = Base64.getEncoder().encodeToString(certificate.getEncoded());
            Buffer pem =
                    Buffer.buffer(
                            "-----BEGIN CERTIFICATE-----\n"
                                    + encoded
                                    + "\n-----END CERTIFICATE-----");
            KeyStore store = KeyStoreHelper.loadKeyCert(List.of(key), List.of(pem));
            return (PrivateKey)
                    store.getKey(
                            store.aliases().nextElement(),
                            KeyStoreHelper.DUMMY_PASSWORD.toCharArray());
        } catch (Exception e) {
            throw new IOException("it contains no unencrypted RSA or EC key in PEM", e);
        }
    }

    private static boolean isKeyOf(X509Certificate certificate, PrivateKey key)
            throws GeneralSecurityException {
        Signature signature =
                Signature.getInstance(
                        key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
        signature.initSign(key);
        byte[] signed = signature.sign();
        signature.initVerify(certificate.getPublicKey());
        return signature.verify(signed);
    }
}
