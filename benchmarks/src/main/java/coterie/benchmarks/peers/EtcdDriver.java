package coterie.benchmarks.peers;

import coterie.benchmarks.load.Endpoint;
import coterie.benchmarks.load.StoreDriver;
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Sends puts and linearizable reads with jetcd, over one connection to each member. */
final class EtcdDriver implements StoreDriver {
    private final List<Client> clients;

    EtcdDriver(List<Endpoint> members) {
        clients =
                members.stream()
                        .map(member -> Client.builder().endpoints("http://" + member).build())
                        .toList();
    }

    @Override
    public CompletionStage<Integer> read(int node, byte[] key) {
        return clients.get(node)
                .getKVClient()
                .get(ByteSequence.from(key))
                .thenApply(response ->
                        response.getKvs().isEmpty()
                                ? ABSENT
                                : response.getKvs().getFirst().getValue().size());
    }

    @Override
    public CompletionStage<?> write(int node, byte[] key, byte[] value) {
        return clients.get(node)
                .getKVClient()
                .put(ByteSequence.from(key), ByteSequence.from(value));
    }

    @Override
    public void close() {
        clients.forEach(Client::close);
    }
}
