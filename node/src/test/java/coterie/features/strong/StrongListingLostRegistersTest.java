package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.ListRequest;
import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.RecentWrites;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterState;
import coterie.features.strong.replica.StoredAcceptors;
import coterie.features.strong.replica.StoredPartition;
import coterie.features.strong.replica.StoredRegister;
import coterie.node.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.row.RegisterRows;
import coterie.storage.update.UpdateOutcome;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Tests listings when replicas have corrupt, obsolete or incomplete registers. */
class StrongListingLostRegistersTest {

    private static final List<String> KEYS =
            IntStream.range(10, 30).mapToObj(i -> "k" + i).toList();

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(NODES.size());

    private void putAll(String node) {
        KEYS.forEach(key -> StrongScriptedCluster.putOrDelete(cluster, node, key, "v"));
    }

    private void putAllWithout(String downNode) {
        cluster.crash(downNode);
        putAll("n3");
        cluster.start(downNode);
        cluster.advanceMillis(20);
    }

    private List<String> listKeysAt(String node) {
        // All altered rows become durable together, so that no sweep repairs one from another.
        cluster.advanceMillis(20);
        return StrongScriptedCluster.listAllKeys(cluster, node, "", ListRequest.MAX_LIMIT);
    }

    /** Modifies a key's register directly in the node's storage. */
    private void alterRegister(String node, String name, UnaryOperator<Register> change) {
        Key key = StrongScriptedCluster.key(name);
        updatePartition(
                node,
                key,
                (rows, _) -> {
                    StoredRegister stored = StoredRegister.decode(rows.get(key));
                    if (stored != null) {
                        new StoredRegister(0, change.apply(stored.register())).writeTo(rows, key);
                    }
                });
    }

    /** Updates the node's rows in the key's partition, if the node replicates it. */
    private void updatePartition(
            String node, Key key, BiConsumer<RegisterRows, PartitionState> change) {
        Function<RegisterRows, Boolean> update =
                rows -> {
                    PartitionState partition =
                            new StoredAcceptors(cluster.membership().epoch().value(), true, 0)
                                    .partitionState(rows.partitionRow());
                    if (partition != null) {
                        change.accept(rows, partition);
                    }
                    return true;
                };
        cluster.engine(node)
                .updateRegisters(
                        cluster.membership().ring().partitioner().of(key),
                        RegisterRowUpdate.of(update),
                        new FailOnErrorListener());
    }

    private static final class FailOnErrorListener implements RegisterUpdateListener<Boolean> {
        @Override
        public void onDurable(Boolean result) {}

        @Override
        public void onFailed(UpdateOutcome outcome) {
            throw new IllegalStateException(outcome.toString());
        }
    }

    @Test
    void listingIgnoresReplicaWithCorruptRegister() {
        putAllWithout("n1");
        for (String key : KEYS) {
            alterRegister(
                    "n2",
                    key,
                    stored ->
                            new Register(
                                    stored.sinceEpoch(),
                                    stored.promised(),
                                    Ballot.NONE,
                                    false,
                                    VoteIntegrity.CORRUPT,
                                    new RegisterState(
                                            null,
                                            null,
                                            null,
                                            new RecentWrites(List.of(), Ballot.NONE))));
        }

        for (String node : NODES) {
            assertThat(listKeysAt(node)).as("listing on %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void listingOmitsObsoleteRegister() {
        putAll("n1");
        for (String node : NODES) {
            alterRegister(
                    node,
                    "k20",
                    stored ->
                            new Register(
                                    stored.sinceEpoch() + 1,
                                    stored.promised(),
                                    stored.ballot(),
                                    stored.voted(),
                                    stored.voteIntegrity(),
                                    stored.state()));
        }

        assertThat(listKeysAt("n1")).doesNotContain("k20").hasSize(KEYS.size() - 1);
    }

    @Test
    void listingIgnoresReplicaThatIsStillCatchingUp() {
        putAllWithout("n1");
        for (String key : KEYS) {
            updatePartition(
                    "n2",
                    StrongScriptedCluster.key(key),
                    (rows, partition) ->
                            StoredPartition.storeState(
                                    rows,
                                    new PartitionState(
                                            partition.epoch(),
                                            partition.role(),
                                            partition.sinceEpoch() + 1,
                                            false,
                                            partition.promiseFloor(),
                                            partition.promiseCeiling())));
        }

        for (String node : NODES) {
            assertThat(listKeysAt(node)).as("listing on %s", node).isEqualTo(KEYS);
        }
    }
}
