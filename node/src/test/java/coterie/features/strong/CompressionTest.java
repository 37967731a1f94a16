package coterie.features.strong;

import static coterie.features.strong.StrongScriptedCluster.TIMEOUT_NANOS;
import static coterie.features.strong.StrongScriptedCluster.awaitOutcome;
import static coterie.features.strong.StrongScriptedCluster.key;
import static coterie.features.strong.StrongScriptedCluster.primaries;
import static coterie.features.strong.StrongScriptedCluster.putOrDelete;
import static coterie.features.strong.StrongScriptedCluster.read;
import static coterie.features.strong.StrongScriptedCluster.registerRows;
import static coterie.features.strong.StrongScriptedCluster.sendAndWait;
import static coterie.features.strong.StrongScriptedCluster.unconditionalWrite;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.api.PutRequest;
import coterie.cluster.api.StrongOutcome;
import coterie.cluster.api.TransactionOutcome;
import coterie.cluster.api.TransactionRequest;
import coterie.cluster.api.WriteOutcome;
import coterie.cluster.register.Condition;
import coterie.features.strong.replica.StoredRegister;
import coterie.node.testkit.ScriptedCluster;
import coterie.storage.RegisterRowUpdate;
import coterie.storage.RegisterUpdateListener;
import coterie.storage.version.Content;
import coterie.storage.version.Value;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that a cluster compresses values, and that clients cannot tell. */
class CompressionTest {
    private static final String TEXT = "text ".repeat(1_000);
    private static final Content VALUE = RangeCluster.content(TEXT);

    private final ScriptedCluster cluster = StrongScriptedCluster.bootstrap(3);

    private TransactionOutcome transact(Content value) {
        var part = new TransactionRequest.Part(key("t"), Condition.Always.ALWAYS, value);
        List<TransactionOutcome> outcomes = new ArrayList<>();
        cluster.node("n1")
                .strongKeys()
                .transact(
                        new TransactionRequest("id", List.of(part), null, TIMEOUT_NANOS),
                        outcomes::add);
        return awaitOutcome(cluster, outcomes);
    }

    private List<Value> strongValues(String node) {
        return registerRows(cluster, node).stream()
                .filter(entry -> entry.key().bucket().equals("b"))
                .<Value>map(
                        entry -> StoredRegister.decode(entry.row()).register().state().content())
                .toList();
    }

    @Test
    void everyKindOfWriteIsCompressed() {
        List<WriteOutcome> outcomes = new ArrayList<>();
        cluster.node("n1")
                .ordinaryKeys()
                .put(
                        new PutRequest(key("k"), VALUE, null, null, null, null, TIMEOUT_NANOS),
                        outcomes::add);
        putOrDelete(cluster, "n1", "k", TEXT);
        transact(VALUE);
        cluster.advanceMillis(1_000);

        for (String node : List.of("n1", "n2", "n3")) {
            List<Value> values = new ArrayList<>(strongValues(node));
            values.add(cluster.readLocal(node, key("k")).siblings().values().getFirst().value());
            assertThat(values)
                    .containsExactly(VALUE, VALUE, VALUE)
                    .allMatch(value -> value.storedBytes() < 100);
        }
    }

    @Test
    void retriesAreRecognisedWhetherOrNotTheyAreCompressed() {
        StrongOutcome written = sendAndWait(cluster, "n1", "k", unconditionalWrite(TEXT, "id"));
        TransactionOutcome committed = transact(VALUE);

        assertThat(sendAndWait(cluster, "n2", "k", unconditionalWrite(TEXT, "id")))
                .isInstanceOf(StrongOutcome.Changed.class)
                .isEqualTo(written);
        assertThat(transact(VALUE.compressed()))
                .isInstanceOf(TransactionOutcome.Committed.class)
                .isEqualTo(committed);
    }

    @Test
    void corruptBlockUnderAValidRowChecksumIsRepaired() {

        putOrDelete(cluster, "n1", "k", TEXT);
        String node = primaries(cluster, "k").getFirst();
        StoredRegister stored = StoredRegister.decode(registerRows(cluster, node).getFirst().row());
        stored.register().state().content().stored()[20] ^= 1;
        RegisterRowUpdate<Boolean> corrupt =
                RegisterRowUpdate.of(
                        0,
                        false,
                        rows -> {
                            stored.writeTo(rows, key("k"));
                            return true;
                        });
        cluster.engine(node)
                .updateRegisters(
                        cluster.membership().ring().partitioner().of(key("k")),
                        corrupt,
                        RegisterUpdateListener.of(_ -> {}, () -> {}));
        cluster.advanceMillis(10);
        assertThat(StoredRegister.decode(registerRows(cluster, node).getFirst().row())).isNull();

        assertThat(read(cluster, node, "k")).isEqualTo(TEXT);
        StrongScriptedCluster.sweep(cluster, List.of(node));

        assertThat(strongValues(node)).containsExactly(VALUE);
    }
}
