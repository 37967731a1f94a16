package coterie.http.edge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Parses lists of proxies and their headers. */
class TrustedProxiesTest {

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "192.0.2.1 | 192.0.2.1",
                "192.0.2.9, 192.0.2.1 | 192.0.2.1",
                "192.0.2.9;192.0.2.1 | 192.0.2.1",
                "192.0.2.1, 10.0.1.255, fd00::7 | 192.0.2.1",
                "192.0.2.1, 10.0.2.0 | 10.0.2.0",
                "192.0.2.1, 10.0.0.255 | 10.0.0.255",
                "192.0.2.1, ::ffff:10.0.1.1 | 192.0.2.1",
                "192.0.2.1, ::a00:101 | ::a00:101",
                "192.0.2.1:4711 | 192.0.2.1",
                "[2001:db8::1]:4711 | 2001:db8::1",
                "192.0.2.1, unknown, 10.0.1.1 | 10.0.1.1",
                "localhost |",
                "192.0.2.1, |",
                "[ |",
                "'' |"
            })
    void clientIsTheLastHopThatIsNotTrusted(String lines, String client) {
        TrustedProxies proxies = TrustedProxies.parse("10.0.1.0/24, fd00::7");
        assertThat(proxies.clientIn(List.of(lines.split(";", -1))))
                .isEqualTo(client == null ? null : InetAddress.ofLiteral(client));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "localhost",
                "10.1",
                "10.0.0.1:80",
                "0.0.0.0/0",
                "10.0.0.0/33",
                "::/129",
                "::1/",
                ""
            })
    void invalidEntryIsNamed(String entry) {
        assertThatThrownBy(() -> TrustedProxies.parse("::1," + entry))
                .hasMessageContaining("'" + entry + "'");
    }
}
