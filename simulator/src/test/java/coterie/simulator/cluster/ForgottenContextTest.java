package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.storage.RecordLookup;
import coterie.storage.version.CausalContext;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A client comes back with the context of a value that was deleted since, and whose tombstone was
 * collected. The key's replicas are n1, n2 and n3.
 */
class ForgottenContextTest {

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void noRuleIsBroken() {
        cluster.rest();
        assertThat(cluster.violations()).isEmpty();
    }

    /**
     * Writes and deletes the key, until no replica remembers it; returns what a client had seen.
     */
    private @Nullable CausalContext forgotten() {
        cluster.write("n1", "old", 3, 3);
        cluster.rest();
        CausalContext seen = cluster.context();
        cluster.delete("n1", 3, 3);
        cluster.rest();
        for (String node : List.of("n1", "n2", "n3", "n4", "n5")) {
            cluster.compare(node);
            cluster.rest();
        }
        cluster.pass(120_000);
        assertThat(cluster.durably("n1")).isEqualTo(RecordLookup.Missing.MISSING);
        cluster.forgetContext();
        return seen;
    }

    private boolean serves(@Nullable CausalContext seen) {
        int before = cluster.served();
        cluster.readAfter(seen, "n4", 3, 1);
        cluster.rest();
        return cluster.served() > before;
    }

    @Test
    void whatEverybodyHasForgottenIsNotWaitedFor() {
        CausalContext seen = forgotten();
        cluster.write("n2", "new", 3, 3);
        cluster.rest();

        assertThat(serves(seen)).isTrue();
        assertThat(cluster.count(Event.READ_ASKED_EVERYBODY)).isEqualTo(1);
    }

    @Test
    void whileAMemberCannotBeAskedItMayBeTheOneThatKnows() {
        CausalContext seen = forgotten();
        cluster.write("n2", "new", 3, 3);
        cluster.rest();
        cluster.crash("n5");

        assertThat(serves(seen)).isFalse();

        cluster.start("n5");
        cluster.rest();
        assertThat(serves(seen)).isTrue();
    }

    @Test
    void aPurgedKeyIsReportedAsAbsent() {
        assertThat(serves(forgotten())).isTrue();
    }

    @Test
    void aWriteThatIsOnlyInAHintIsNotReportedAsAbsent() {
        cluster.cutOff("n5");
        cluster.pass(20_000);
        cluster.sloppyWrite("n5", "hinted", 3, 1);
        cluster.rest();
        CausalContext seen = cluster.context();
        assertThat(seen).isNotNull();

        assertThat(serves(seen)).isFalse();

        cluster.mend();
        cluster.pass(30_000);
        assertThat(serves(seen)).isTrue();
    }
}
