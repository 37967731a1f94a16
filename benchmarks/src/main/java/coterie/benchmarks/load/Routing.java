package coterie.benchmarks.load;

import java.util.random.RandomGenerator;

/** Chooses the endpoint that a request goes to. */
public sealed interface Routing {

    /**
     * The index of the endpoint.
     *
     * @param key index of the key
     * @param preferredEndpoint a number that stays with the client until a connection of it fails
     */
    int endpointFor(int key, int preferredEndpoint, RandomGenerator random);

    /**
     * Each client talks to one endpoint, and the clients are spread evenly over them.
     *
     * @param endpoints how many there are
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
    @SuppressWarnings(
            "ArrayRecordComponent") // never compared; one array, since it is as long as there are
    // keys
    record ToReplicas(int[][] replicasByKey) implements Routing {
        @Override
        public int endpointFor(int key, int preferredEndpoint, RandomGenerator random) {
            int[] replicas = replicasByKey[key];
            return replicas[random.nextInt(replicas.length)];
        }
    }
}
