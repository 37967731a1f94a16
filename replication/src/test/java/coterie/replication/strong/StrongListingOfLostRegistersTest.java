package coterie.replication.strong;

import static coterie.replication.strong.StrongScriptedCluster.NODES;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.api.ListRequest;
import coterie.replication.strong.register.Ballot;
import coterie.replication.strong.register.PartitionState;
import coterie.replication.strong.register.RecentWrites;
import coterie.replication.strong.register.Register;
import coterie.replication.strong.register.Register.Knowledge;
import coterie.replication.strong.register.RegisterState;
import coterie.replication.testkit.ScriptedCluster;
import coterie.ring.Key;
import coterie.storage.CellListener;
import coterie.storage.CellProbe;
import coterie.storage.Cells;
import coterie.storage.UpdateOutcome;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** What a listing makes of registers that do not count. */
class StrongListingOfLostRegistersTest {

    private static final List<String> KEYS =
            IntStream.range(10, 30).mapToObj(i -> "k" + i).toList();

    private final ScriptedCluster troupe = StrongScriptedCluster.founded(NODES.size());

    private void putAll(String node) {
        KEYS.forEach(key -> StrongScriptedCluster.change(troupe, node, key, "v"));
    }

    private void putAllWithout(String absent) {
        troupe.crash(absent);
        putAll("n3");
        troupe.start(absent);
        troupe.pass(20);
    }

    private List<String> listed(String node) {
        return StrongScriptedCluster.listed(troupe, node, "", ListRequest.MAX_LIMIT);
    }

    /** Has a replica hold something else under a key than it should. */
    private void spoil(String node, String name, UnaryOperator<Register> change) {
        Key key = StrongScriptedCluster.key(name);
        edit(
                node,
                key,
                (cells, _) -> {
                    RegisterCell held = RegisterCell.of(cells.get(key));
                    if (held != null) {
                        new RegisterCell(0, change.apply(held.register())).putTo(cells, key);
                    }
                });
    }

    /** Changes what a node holds in the partition of a key, if it takes part there. */
    private void edit(String node, Key key, BiConsumer<Cells, PartitionState> change) {
        Function<Cells, Boolean> edit =
                cells -> {
                    PartitionState partition =
                            new CellAcceptors(troupe.membership().epoch().value(), true, 0)
                                    .partition(cells.own());
                    if (partition != null) {
                        change.accept(cells, partition);
                    }
                    return true;
                };
        troupe.engine(node)
                .change(
                        troupe.membership().ring().partitioner().of(key),
                        new CellProbe.Edit<>(edit, 0, true),
                        new Durable());
        troupe.pass(20);
    }

    private static final class Durable implements CellListener<Boolean> {
        @Override
        public void durable(Boolean answer) {}

        @Override
        public void failed(UpdateOutcome outcome) {
            throw new IllegalStateException(outcome.toString());
        }
    }

    @Test
    void aReplicaThatCannotReadARegisterIsPassedOver() {
        putAllWithout("n1");
        for (String key : KEYS) {
            spoil(
                    "n2",
                    key,
                    held ->
                            new Register(
                                    held.since(),
                                    held.promised(),
                                    Ballot.NONE,
                                    false,
                                    Knowledge.DAMAGED,
                                    new RegisterState(
                                            null,
                                            null,
                                            null,
                                            new RecentWrites(List.of(), Ballot.NONE))));
        }

        for (String node : NODES) {
            assertThat(listed(node)).as("asked at %s", node).isEqualTo(KEYS);
        }
    }

    @Test
    void whatAReplicaHeldBeforeItCameBackToThePartitionIsGone() {
        putAll("n1");
        for (String node : NODES) {
            spoil(
                    node,
                    "k20",
                    held ->
                            new Register(
                                    held.since() + 1,
                                    held.promised(),
                                    held.ballot(),
                                    held.voted(),
                                    held.knowledge(),
                                    held.state()));
        }

        assertThat(listed("n1")).doesNotContain("k20").hasSize(KEYS.size() - 1);
    }

    @Test
    void aReplicaThatHasYetToLearnWhatWasChosenDoesNotCount() {
        putAllWithout("n1");
        for (String key : KEYS) {
            edit(
                    "n2",
                    StrongScriptedCluster.key(key),
                    (cells, partition) ->
                            PartitionCell.put(
                                    cells,
                                    new PartitionState(
                                            partition.epoch(),
                                            partition.part(),
                                            partition.since() + 1,
                                            false,
                                            partition.floor(),
                                            partition.high())));
        }

        for (String node : NODES) {
            assertThat(listed(node)).as("asked at %s", node).isEqualTo(KEYS);
        }
    }
}
