package coterie.storage.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class NodeMemoryTest {
    private static final long MIB = 1 << 20;

    private final NodeMemory memory = new NodeMemory(40 * MIB);

    @Test
    void allUsesShareOnePoolInWhichMessagesHavePriority() {
        assertThat(memory.records().reserve(11 * MIB, 0)).isNull();
        assertThat(memory.messages().reserve(11 * MIB, 0)).isNull();
        assertThat(memory.responses().reserve(38 * MIB, 0)).isNull();

        assertThat(memory.records().reserve(MIB, 0)).isSameAs(memory.records());
        assertThat(memory.records().reserve(1_000, 0)).as("a small record").isNull();
        assertThat(memory.messages().reserve(19 * MIB, 0)).isNull();
        assertThat(memory.messages().reserve(MIB, 0)).isSameAs(memory.messages());
        assertThat(memory.usedBytes()).isEqualTo(79 * MIB + 1_000);
    }

    @Test
    void cachesCountTowardsThePool() {
        Quota ofOneShard = memory.decodedMaps().newPart(5);
        ofOneShard.forceAcquire(ofOneShard.limit());
        memory.renderedMaps().forceAcquire(MIB);

        assertThat(memory.usedBytes()).isEqualTo(2 * MIB);
    }

    @Test
    void connectionsHeadersAndWaitersLeaveLessRoomForLargeRequests() {
        memory.connections().forceAcquire(30 * MIB);
        memory.headers().forceAcquire(10 * MIB);
        memory.waiters().forceAcquire(5 * MIB);

        assertThat(memory.bodies().reserve(15 * MIB, 0)).isNull();
        assertThat(memory.bodies().reserve(MIB, 0)).isSameAs(memory.bodies());
    }

    @Test
    void connectionsNeverFillThePoolOfAVerySmallLimit() {
        NodeMemory small = new NodeMemory(MIB);
        small.connections().forceAcquire(small.connections().limit());

        assertThat(small.connections().limit()).isEqualTo(16 * MIB);
        assertThat(small.bodies().reserve(MIB, 0)).isNull();
    }

    @Test
    void idleUseIsAdmittedUntilThePoolIsFarBeyondItsLimit() {
        memory.responses().forceAcquire(80 * MIB);
        assertThat(memory.bodies().reserve(MIB, 0)).isNull();

        assertThat(memory.items().reserve(MIB, 0)).isSameAs(memory.items());
    }

    @Test
    void oneHolderExceedsALimitOnlyWhileTheOthersHoldLittle() {
        Quota share = memory.bodies().newShare(100, 0);
        memory.bodies().forceAcquire(11 * MIB);
        assertThat(share.reserve(20 * MIB, 0)).isNull();

        assertThat(share.reserve(50 * MIB, 20 * MIB)).isSameAs(memory.bodies());
        assertThat(share.used()).isEqualTo(20 * MIB);

        memory.bodies().release(MIB);
        assertThat(share.reserve(50 * MIB, 20 * MIB)).isNull();
        assertThat(memory.bodies().reserve(MIB, 0)).isSameAs(memory.bodies());
    }

    @ParameterizedTest
    @CsvSource({
        "262128, 262128",
        "524288, 599186",
        "1048560, 1048576",
        "1048576, 1398101",
        "1400000, 2097152",
        "2097136, 2097152"
    })
    void mediumArrayCostsARegionDividedByTheNumberThatFit(long length, long cost) {
        assertThat(HeapCost.ofArray(length)).isEqualTo(cost);
    }

    @ParameterizedTest
    @CsvSource({"2097137, 4194304", "4194288, 4194304", "4194304, 8388608"})
    void largeArrayCostsWholeRegions(long length, long cost) {
        assertThat(HeapCost.ofArray(length)).isEqualTo(cost);
    }
}
