package coterie.replication.transport;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.util.List;

/** Signs certificates for tests. */
public record Authority(X509Bundle own) {

    public static Authority named(String name) throws Exception {
        return new Authority(
                new CertificateBuilder()
                        .subject("CN=" + name)
                        .setIsCertificateAuthority(true)
                        .buildSelfSigned());
    }

    /** For loopback, with the first name as its CN and the others as DNS names. */
    public X509Bundle sign(String name, String... others) throws Exception {
        CertificateBuilder builder =
                new CertificateBuilder().subject("CN=" + name).addSanIpAddress("127.0.0.1");
        List.of(others).forEach(builder::addSanDnsName);
        return builder.buildIssuedBy(own);
    }
}
