package coterie.benchmarks.load;

import java.util.random.RandomGenerator;

/** Chooses the endpoint that a request goes to. */
public sealed interface Routing {

    /**
     * Returns the index of the endpoint.
     *
     * @param key the index of the key
     * @param preferredEndpoint the client's preference, modulo the number of endpoints; it changes
     *     when a connection fails
     */
    int endpointFor(int key, int preferredEndpoint, RandomGenerator random);

    /**
     * Each client uses one endpoint, and the clients are spread evenly over the endpoints.
     *
     * @param endpoints the number of endpoints
     */
    record PerClient(int endpoints) implements Routing {
        @Override
        public int endpointFor(int key, int preferredEndpoint, RandomGenerator random) {
            return Math.floorMod(preferredEndpoint, endpoints);
        }
    }

    /**
     * Each request goes to one of the nodes that hold its key, drawn at random.
     *
     * @param replicasByKey for each key the indices of the endpoints of its primary replicas; equal
     *     arrays are shared
     */
    // Never compared; an array is compact enough for one entry per key.
    @SuppressWarnings("ArrayRecordComponent")
    record ToReplicas(int[][] replicasByKey) implements Routing {
        @Override
        public int endpointFor(int key, int preferredEndpoint, RandomGenerator random) {
            int[] replicas = replicasByKey[key];
            return replicas[random.nextInt(replicas.length)];
        }
    }
}
