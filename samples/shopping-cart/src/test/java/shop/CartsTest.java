package shop;

import static org.junit.jupiter.api.Assertions.assertEquals;

import coterie.client.Options;
import coterie.client.Replicas;
import coterie.junit.CoterieCluster;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class CartsTest {

    // Each half of four nodes has one of a cart's three replicas, and enough nodes for W = 2.
    @RegisterExtension static final CoterieCluster cluster = CoterieCluster.of(4);

    // Setting up and checking on all replicas makes the tests independent of background repair.
    private static final Options ALL = Options.DEFAULT.strict().r(Replicas.ALL).w(Replicas.ALL);

    private final Carts everywhere = new Carts(cluster.client(), ALL);

    @Test
    void changesOnBothSidesOfANetworkPartitionSurvive() {
        Carts phone = new Carts(cluster.client("n1", "n2"));
        Carts laptop = new Carts(cluster.client("n3", "n4"));
        everywhere.add("ann", "tea");
        everywhere.add("ann", "bread");

        cluster.partition("n1", "n2");
        phone.add("ann", "milk");
        phone.remove("ann", "tea");
        laptop.add("ann", "honey");
        laptop.remove("ann", "bread");
        assertEquals(Set.of("bread", "milk"), phone.items("ann"));
        assertEquals(Set.of("tea", "honey"), laptop.items("ann"));

        cluster.heal();
        assertEquals(Set.of("milk", "honey"), everywhere.items("ann"));
    }

    @Test
    void noChangeFailsOrIsLostWhileANodeIsKilled() {
        Carts carts = new Carts(cluster.client());
        carts.remove("bob", "tea"); // Removing from an empty cart does nothing.
        Set<String> added = new HashSet<>();

        CompletableFuture<Void> kill = CompletableFuture.runAsync(() -> cluster.kill("n2"));
        while (!kill.isDone() || added.size() < 20) {
            String item = "item-" + added.size();
            carts.add("bob", item);
            added.add(item);
        }
        kill.join();

        cluster.start("n2");
        assertEquals(added, everywhere.items("bob"));
    }
}
