package coterie.junit;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.client.BlockingMapBucket;
import coterie.client.Coterie;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("ci")
class LifetimeTest {

    private static long visit(Coterie client) {
        BlockingMapBucket pages = client.maps("pages").blocking();
        pages.update("home", page -> page.increment("visits", 1).once());
        return pages.get("home").counter("visits");
    }

    @Test
    @Tag("long")
    @Tag("processes")
    void eachClassGetsAnEmptyClusterAtTheSameUrlsUnlessTheyAreTaken() throws Exception {
        CoterieCluster cluster = CoterieCluster.of(1);
        URI url = URI.create(cluster.url("n1"));
        try (Coterie cached = Coterie.of(url.toString())) {
            for (int i = 0; i < 2; i++) {
                cluster.acquire("class");
                assertThat(visit(cached)).isOne();
                cluster.release("class");
            }
            InetAddress host = InetAddress.getByName(url.getHost());
            try (ServerSocket taken = new ServerSocket(url.getPort(), 1, host)) {
                assertThat(cluster.url("n1")).doesNotEndWith(":" + taken.getLocalPort());
            }
        } finally {
            cluster.release("class");
        }
    }

    @TestInstance(TestInstance.Lifecycle.PER_CLASS)
    abstract static class WholeRun {
        @RegisterExtension static final CoterieCluster cluster = CoterieCluster.of(1).forWholeRun();

        private static int visits;

        /** Created before any callback, like a Spring context. */
        private final Coterie client = cluster.client();

        @Test
        void classesShareTheDataButNotTheFaults() {
            assertThat(visit(client)).isEqualTo(++visits);
        }

        @AfterAll
        void leaveAFault() {
            cluster.kill("n1");
        }
    }

    @Nested
    class OneClass extends WholeRun {}

    @Nested
    class AnotherClass extends WholeRun {}
}
