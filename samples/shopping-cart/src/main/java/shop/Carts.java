package shop;

import coterie.client.BlockingMapBucket;
import coterie.client.Coterie;
import coterie.client.Options;
import java.util.Set;

/**
 * The shopping cart of the Dynamo paper: it accepts changes during failures, and loses no addition.
 *
 * <p>The paper merges divergent carts by their union, so removed items can return. Here a cart is a
 * set in a Coterie map, which merges removals too. An item can return only if its addition was
 * resent, and both attempts took effect.
 */
public final class Carts {

    private final BlockingMapBucket carts;

    /** A sloppy quorum keeps carts writable on every side of a network partition. */
    public Carts(Coterie coterie) {
        this(coterie, Options.DEFAULT.sloppy());
    }

    Carts(Coterie coterie, Options options) {
        carts = coterie.with(options).maps("carts").blocking();
    }

    public void add(String customer, String item) {
        // With once(), the client resends the update if its node fails.
        carts.update(customer, cart -> cart.add("items", item).once());
    }

    /** If the same item is added concurrently, it stays in the cart. */
    public void remove(String customer, String item) {
        carts.update(customer, cart -> cart.remove("items", item).once());
    }

    public Set<String> items(String customer) {
        return carts.get(customer).set("items");
    }
}
