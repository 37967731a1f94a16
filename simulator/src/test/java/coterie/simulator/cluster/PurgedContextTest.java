package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.Event;
import coterie.storage.row.RecordLookup;
import coterie.storage.version.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A client reads with the context of a value that has since been deleted, and whose tombstone was
 * purged. The key's replicas are n1, n2 and n3.
 */
class PurgedContextTest {

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void assertNoViolations() {
        cluster.settle();
        assertThat(cluster.violations()).isEmpty();
    }

    /** Writes and deletes the key, waits for the purge, and returns the context of the write. */
    private @Nullable CausalContext contextOfPurgedValue() {
        cluster.write("n1", "old", 3, 3);
        cluster.settle();
        CausalContext context = cluster.context();
        cluster.delete("n1", 3, 3);
        cluster.settle();
        for (String node : List.of("n1", "n2", "n3", "n4", "n5")) {
            cluster.startRepairRound(node);
            cluster.settle();
        }
        cluster.advanceMillis(120_000);
        assertThat(cluster.durableRecord("n1")).isEqualTo(RecordLookup.Missing.MISSING);
        cluster.clearContext();
        return context;
    }

    private boolean readSucceeds(@Nullable CausalContext context) {
        int before = cluster.successCount();
        cluster.readWithMinContext(context, "n4", 3, 1);
        cluster.settle();
        return cluster.successCount() > before;
    }

    @Test
    void readWithPurgedContextSucceedsAfterQueryingAllNodes() {
        CausalContext context = contextOfPurgedValue();
        cluster.write("n2", "new", 3, 3);
        cluster.settle();

        assertThat(readSucceeds(context)).isTrue();
        assertThat(cluster.eventCount(Event.READ_QUERIED_ALL_MEMBERS)).isEqualTo(1);
    }

    @Test
    void readWithPurgedContextFailsWhileAMemberIsDown() {
        CausalContext context = contextOfPurgedValue();
        cluster.write("n2", "new", 3, 3);
        cluster.settle();
        cluster.crash("n5");

        assertThat(readSucceeds(context)).isFalse();

        cluster.start("n5");
        cluster.settle();
        assertThat(readSucceeds(context)).isTrue();
    }

    @Test
    void aPurgedKeyIsReportedAsAbsent() {
        assertThat(readSucceeds(contextOfPurgedValue())).isTrue();
    }

    @Test
    void aWriteThatIsOnlyInAHintIsNotReportedAsAbsent() {
        cluster.isolate("n5");
        cluster.advanceMillis(20_000);
        cluster.sloppyWrite("n5", "hinted", 3, 1);
        cluster.settle();
        CausalContext context = cluster.context();
        assertThat(context).isNotNull();

        assertThat(readSucceeds(context)).isFalse();

        cluster.healNetwork();
        cluster.advanceMillis(30_000);
        assertThat(readSucceeds(context)).isTrue();
    }
}
