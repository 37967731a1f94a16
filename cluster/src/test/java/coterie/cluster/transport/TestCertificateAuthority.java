package coterie.cluster.transport;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.util.List;

/** Signs certificates for tests. */
public record TestCertificateAuthority(X509Bundle root) {

    public static TestCertificateAuthority named(String name) throws Exception {
        return new TestCertificateAuthority(
                new CertificateBuilder()
                        .subject("CN=" + name)
                        .setIsCertificateAuthority(true)
                        .buildSelfSigned());
    }

    /** Issues a certificate that is also valid for the loopback address. */
    public X509Bundle issueCertificate(String commonName, String... dnsNames) throws Exception {
        CertificateBuilder builder =
                new CertificateBuilder().subject("CN=" + commonName).addSanIpAddress("127.0.0.1");
        List.of(dnsNames).forEach(builder::addSanDnsName);
        return builder.buildIssuedBy(root);
    }
}
