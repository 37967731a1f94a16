package coterie.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.client.BlockingMapBucket;
import coterie.client.Codec;
import coterie.client.Options;
import coterie.client.Replicas;
import java.net.ConnectException;
import java.net.Socket;
import java.net.URI;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("ci")
class CoterieClusterTest {

    @RegisterExtension static final CoterieCluster cluster = CoterieCluster.of(3);

    private static final Options ALL = Options.DEFAULT.strict().r(Replicas.ALL).w(Replicas.ALL);
    private static final Options ONE = Options.DEFAULT.r(1).w(1);

    private static BlockingMapBucket maps(String node, Options options) {
        return cluster.client(node).with(options).maps("maps").blocking();
    }

    @Test
    void sidesDivergeUntilTheyAreHealed() {
        cluster.partition("n1");
        maps("n1", ONE).update("split", map -> map.add("sides", "left"));
        maps("n2", ONE).update("split", map -> map.add("sides", "right"));
        assertThat(maps("n1", ONE).get("split").set("sides")).containsExactly("left");
        cluster.heal();
        assertThat(maps("n3", ALL).get("split").set("sides")).containsOnly("left", "right");
    }

    @Test
    void killedNodeRefusesConnectionsAndReturnsAtItsUrl() {
        cluster.kill("n2");
        URI url = URI.create(cluster.url("n2"));
        assertThatThrownBy(() -> new Socket(url.getHost(), url.getPort()).close())
                .isInstanceOf(ConnectException.class);
        cluster.client().strongBucket("strong", Codec.TEXT).blocking().put("k", "v");
        cluster.start("n2");
        assertThat(
                        cluster.client("n2")
                                .strongBucket("strong", Codec.TEXT)
                                .blocking()
                                .get("k")
                                .value())
                .contains("v");
    }

    @Test
    void mistakesAreExplained() {
        assertThatThrownBy(() -> cluster.kill("n4"))
                .hasMessage("'n4' is not one of the nodes [n1, n2, n3]");
        assertThatThrownBy(() -> cluster.partition("n1", "n7")).hasMessageContaining("no node n7");
        assertThatThrownBy(() -> cluster.partition("n1\nn2")).hasMessageContaining("not the name");
        assertThatThrownBy(CoterieCluster.of(3)::heal).hasMessageContaining("@RegisterExtension");
    }

    @Nested
    class InANestedClass {
        @RepeatedTest(2)
        void faultsEndWithTheirTest() {
            maps("n2", ALL).update("whole", map -> map.enable("written"));
            cluster.partition("n1");
            cluster.kill("n3");
        }
    }
}
