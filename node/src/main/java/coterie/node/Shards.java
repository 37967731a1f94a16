package coterie.node;

import coterie.cluster.api.ListRequest;
import coterie.cluster.api.RangeRequest;
import coterie.cluster.message.PeerRequest;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.Partitioner;
import coterie.storage.ShardMap;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A node's shards, and the rules that pick the shard for a request. Thread-safe. */
final class Shards {

    private final List<Shard> shards;
    private final Partitioner partitioner;
    private final ShardMap shardMap;

    Shards(List<Shard> shards, Partitioner partitioner) {
        this.shards = List.copyOf(shards);
        this.partitioner = partitioner;
        this.shardMap = new ShardMap(shards.size());
    }

    /** The shard on whose mailbox the node-wide components run. */
    Shard first() {
        return shards.getFirst();
    }

    Shard get(int index) {
        return shards.get(index);
    }

    int size() {
        return shards.size();
    }

    Stream<Shard> stream() {
        return shards.stream();
    }

    Shard of(Key key) {
        return of(partitioner.of(key));
    }

    Shard of(PeerRequest<?> request) {
        return of(request.partition(partitioner));
    }

    Shard of(RangeRequest request) {
        Objects.checkIndex(request.partition().value(), partitioner.partitions());
        return of(request.partition());
    }

    Shard of(ListRequest request) {
        return byHash(request.bucket().hashCode());
    }

    int partitionCount() {
        return partitioner.partitions();
    }

    Shard of(PartitionId partition) {
        return shards.get(shardMap.shardOf(partition));
    }

    /** Spreads the requests that span partitions, which any shard can coordinate. */
    Shard byHash(int hash) {
        return shards.get(Math.floorMod(hash, shards.size()));
    }

    /** Runs the task on one shard after another, and then {@code onDone} on the last. */
    void visitInTurn(Consumer<Shard> task, Runnable onDone) {
        visitFrom(0, task, onDone);
    }

    private void visitFrom(int index, Consumer<Shard> task, Runnable onDone) {
        if (index == size()) {
            onDone.run();
            return;
        }
        get(index)
                .post(() -> {
                    task.accept(get(index));
                    visitFrom(index + 1, task, onDone);
                });
    }

    void postToAll(Consumer<Shard> task) {
        shards.forEach(shard -> shard.post(() -> task.accept(shard)));
    }
}
