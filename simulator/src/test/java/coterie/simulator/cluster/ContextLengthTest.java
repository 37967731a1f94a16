package coterie.simulator.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.shard.Event;
import coterie.storage.RecordLookup;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * A node that crashes writes on as another actor, which adds an entry to the context of each key.
 * The key's replicas are n1, n2 and n3; staged nodes keep one idle entry permanently.
 */
class ContextLengthTest {

    private static final int CRASHES = 6;

    private final ClusterTranscript cluster = new ClusterTranscript(5);

    @AfterEach
    void noRuleIsBroken() {
        cluster.rest();
        assertThat(cluster.violations()).isEmpty();
    }

    private void writeAndCrash(int times) {
        for (int i = 0; i < times; i++) {
            cluster.write("n1", "v" + i, 3, 3);
            cluster.rest();
            cluster.crash("n1");
            cluster.start("n1");
            cluster.rest();
        }
    }

    /** Twice: what had become idle after the key was listed goes the second time. */
    private void letAllCompare() {
        for (int round = 0; round < 2; round++) {
            for (String node : List.of("n1", "n2", "n3", "n5")) {
                cluster.compare(node);
                cluster.rest();
            }
            cluster.pass(120_000);
        }
    }

    private int entries(String node) {
        return cluster.durably(node).siblings().context().size();
    }

    @Test
    void whatCrashesAddToAContextIsForgottenByAllReplicas() {
        writeAndCrash(CRASHES);
        RecordLookup before = cluster.durably("n2");
        assertThat(entries("n2")).isEqualTo(CRASHES);

        letAllCompare();

        for (String node : List.of("n1", "n2", "n3")) {
            assertThat(entries(node)).isEqualTo(1);
            assertThat(cluster.durably(node).siblings().values())
                    .isEqualTo(before.siblings().values());
        }
        assertThat(cluster.count(Event.CONTEXT_SHORTENED)).isEqualTo(2 * 3);
    }

    @Test
    void aClientThatStillHasALongContextDoesNotBringItBack() {
        writeAndCrash(CRASHES);
        letAllCompare();

        cluster.write("n2", "after", 3, 3);
        cluster.rest();

        assertThat(entries("n1")).isEqualTo(2);
        assertThat(cluster.durably("n3").siblings().values()).hasSize(1);
    }

    @Test
    void aClientThatStillHasALongContextIsAnsweredThoughNoReplicaKnowsAllOfIt() {
        writeAndCrash(CRASHES);
        letAllCompare();
        int before = cluster.served();

        cluster.readAfter(cluster.context(), "n1", 3, 1);
        cluster.rest();

        assertThat(cluster.served()).isEqualTo(before + 1);
        assertThat(cluster.count(Event.READ_ASKED_EVERYBODY)).isZero();
    }

    @Test
    void nothingIsForgottenWhileAMemberIsAwayThatMayHaveWhatWasSuperseded() {
        writeAndCrash(CRASHES);
        cluster.crash("n4");

        letAllCompare();
        assertThat(entries("n2")).isEqualTo(CRASHES);

        cluster.start("n4");
        cluster.rest();
        letAllCompare();
        assertThat(entries("n2")).isEqualTo(1);
    }

    @Test
    void aKeyThatIsWrittenAllTheTimeIsShortenedAsWell() {
        writeAndCrash(CRASHES);
        for (int i = 0; i < 60; i++) {
            cluster.write("n2", "w" + i, 3, 3);
            cluster.pass(2_000);
            cluster.compare("n1");
            cluster.compare("n2");
            cluster.compare("n3");
        }
        assertThat(entries("n1")).isLessThan(CRASHES);
    }
}
