package coterie.ring.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.ServerSocket;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TestPortsTest {

    @AutoClose private final TestPorts ports = new TestPorts();

    /** Cycles through the whole block, and includes the peer ports. */
    private static Set<Integer> allPorts(TestPorts allocator) {
        Set<Integer> all = new TreeSet<>();
        for (int i = 0; i < TestPorts.BLOCK_SIZE; i++) {
            int port = allocator.allocate(1).getFirst();
            all.add(port);
            all.add(port + TestPorts.PEER_OFFSET);
        }
        return all;
    }

    @Test
    void twoAllocatorsShareNoPort() throws IOException {
        try (TestPorts other = new TestPorts()) {
            assertThat(allPorts(ports)).doesNotContainAnyElementsOf(allPorts(other));
        }
    }

    @Test
    void portInUseIsSkipped() throws IOException {
        try (ServerSocket used = TestPorts.listen(ports.allocate(1).getFirst())) {
            assertThat(allPorts(ports)).doesNotContain(used.getLocalPort());
        }
    }

    @Test
    void requestThatExceedsTheBlockIsRejected() {
        assertThatThrownBy(() -> ports.allocate(TestPorts.BLOCK_SIZE))
                .isInstanceOf(IllegalStateException.class);
    }
}
