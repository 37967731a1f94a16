package coterie.replication.strong;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.replication.Troupe;
import coterie.replication.agreed.Command;
import coterie.replication.api.ListOutcome;
import coterie.replication.api.ListRequest;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.StrongRequest.Change;
import coterie.replication.register.Condition;
import coterie.ring.Key;
import coterie.storage.version.Content;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Nodes with strong keys, and a client that changes and lists those of one bucket. */
final class StrongTroupe {

    static final List<String> NODES = List.of("n1", "n2", "n3", "n4");
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    private StrongTroupe() {}

    static Key key(String name) {
        return Key.of("b", name.getBytes(UTF_8));
    }

    /** Has the cluster agree on each disk that the node has. */
    static void register(Troupe troupe, String node) {
        troupe.node(node)
                .findDisk(disk -> troupe.agree(new Command.SetDisk(Troupe.id(node), disk)));
    }

    /** A cluster of so many nodes. */
    static Troupe founded(int nodes) {
        Troupe troupe = new Troupe(nodes, 4);
        NODES.subList(0, nodes).forEach(node -> register(troupe, node));
        troupe.pass(20);
        return troupe;
    }

    /** What the client heard, once it has heard it. */
    static <T> T first(Troupe troupe, List<T> outcomes) {
        for (int tries = 0; outcomes.isEmpty() && tries < 600; tries++) {
            troupe.pass(10);
        }
        assertThat(outcomes).hasSize(1);
        return outcomes.getFirst();
    }

    /**
     * Has a node write a key.
     *
     * @param value null to delete it
     */
    static void change(Troupe troupe, String node, String key, @Nullable String value) {
        Content content = value == null ? null : new Content("text/plain", value.getBytes(UTF_8));
        List<StrongOutcome> outcomes = new ArrayList<>();
        troupe.node(node)
                .strong(
                        new StrongRequest(
                                key(key),
                                new Change(Condition.Always.ALWAYS, content),
                                null,
                                TIMEOUT_NANOS),
                        outcomes::add);
        assertThat(first(troupe, outcomes)).isInstanceOf(StrongOutcome.Changed.class);
    }

    /** One page of the keys with a prefix. */
    static ListOutcome page(
            Troupe troupe, String node, String prefix, int limit, byte @Nullable [] after) {
        List<ListOutcome> outcomes = new ArrayList<>();
        troupe.node(node)
                .listStrong(
                        new ListRequest("b", prefix.getBytes(UTF_8), after, limit, TIMEOUT_NANOS),
                        outcomes::add);
        return first(troupe, outcomes);
    }

    /** All keys, page by page. */
    static List<String> listed(Troupe troupe, String node, String prefix, int limit) {
        List<String> keys = new ArrayList<>();
        byte[] after = null;
        do {
            ListOutcome outcome = page(troupe, node, prefix, limit, after);
            assertThat(outcome).isInstanceOf(ListOutcome.Listed.class);
            ListOutcome.Listed page = (ListOutcome.Listed) outcome;
            page.keys().forEach(key -> keys.add(new String(key, UTF_8)));
            assertThat(page.keys()).hasSizeBetween(after == null ? 0 : 1, limit);
            after = page.next();
        } while (after != null);
        return keys;
    }
}
