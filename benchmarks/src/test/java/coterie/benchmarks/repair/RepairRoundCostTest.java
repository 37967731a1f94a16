package coterie.benchmarks.repair;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.benchmarks.harness.CommandRunner;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * The traffic of anti-entropy repair grows with the number of differing keys, not with the total
 * number of keys.
 */
@Tag("ci")
class RepairRoundCostTest {

    private static final int FEW_KEYS = 2_000;
    private static final int MANY_KEYS = 20_000;
    private static final int VALUE_BYTES = 100;

    /** A request for a Merkle tree's root, and the reply with its 16 children. */
    private static final long MAX_ROOT_BYTES = 400;

    /** The requests and replies for three more tree levels, both version lists, and the record. */
    private static final double MAX_BYTES_PER_DIFFERENCE = 3_000;

    /**
     * Doubling the keys lengthens each leaf's version list, and the differing keys may happen to
     * share fewer tree nodes.
     */
    private static final double MAX_EXTRA_BYTES_WHEN_DOUBLED = 250;

    @Test
    void identicalReplicasNeedOneRequestPerPartitionRegardlessOfKeyCount() {
        TwoReplicas replicas = new TwoReplicas(VALUE_BYTES);
        replicas.fill(FEW_KEYS);
        RepairRoundCost smallCost = replicas.measureRepairRound(0);
        replicas.fill(MANY_KEYS);
        RepairRoundCost largeCost = replicas.measureRepairRound(0);

        assertThat(smallCost.messages()).isEqualTo(2L * TwoReplicas.PARTITIONS);
        assertThat(smallCost.bytes()).isLessThan(TwoReplicas.PARTITIONS * MAX_ROOT_BYTES);
        assertThat(largeCost.messages()).isEqualTo(smallCost.messages());
        assertThat(largeCost.bytes()).isEqualTo(smallCost.bytes());
        assertThat(largeCost.repairedKeys()).isZero();
    }

    @Test
    void bytesPerDifferenceAreBoundedAndGrowLittleWhenKeysDouble() {
        for (int differing : new int[] {10, 100}) {
            TwoReplicas replicas = new TwoReplicas(VALUE_BYTES);
            replicas.fill(FEW_KEYS);
            double smallCost = bytesPerDifference(replicas, differing);
            replicas.fill(MANY_KEYS);
            double largeCost = bytesPerDifference(replicas, differing);
            replicas.fill(2 * MANY_KEYS);
            double doubledCost = bytesPerDifference(replicas, differing);

            assertThat(List.of(smallCost, largeCost, doubledCost))
                    .allMatch(bytes -> bytes < MAX_BYTES_PER_DIFFERENCE);
            assertThat(doubledCost - largeCost).isLessThan(MAX_EXTRA_BYTES_WHEN_DOUBLED);
        }
    }

    private static double bytesPerDifference(TwoReplicas replicas, int differing) {
        RepairRoundCost baseline = replicas.measureRepairRound(0);
        RepairRoundCost cost = replicas.measureRepairRound(differing);
        assertThat(cost.repairedKeys()).isEqualTo(differing);
        assertThat(replicas.measureRepairRound(0)).isEqualTo(baseline);
        return cost.bytesPerDifference(baseline);
    }

    @Test
    void theCommandPrintsALineForEachSize() {
        CommandRunner command = new CommandRunner(RepairTrafficCommand::new);

        assertThat(command.run("--keys=100,200", "--differing=0,10")).isZero();
        assertThat(command.out().lines()).hasSize(1 + 2 * 2);
    }
}
