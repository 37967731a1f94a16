import coterie.client.BlockingCoterie;
import coterie.client.BlockingStrongBucket;
import coterie.client.Codec;
import coterie.client.Coterie;
import coterie.client.KeyParts;
import java.util.Locale;
import tools.jackson.databind.node.ObjectNode;

class Devices {
    final BlockingCoterie coterie = Coterie.of(System.getenv("COTERIE_URL").split(",")).blocking();
    final BlockingStrongBucket<ObjectNode> shadows = bucket("shadows", ObjectNode.class);
    final BlockingStrongBucket<Long> heads = bucket("heads", Long.class);
    final BlockingStrongBucket<String> inbox = bucket("inbox@", String.class);

    <T> BlockingStrongBucket<T> bucket(String name, Class<T> type) {
        return coterie.strongBucket(name, Codec.json(type));
    }

    ObjectNode report(String device, String requestId, ObjectNode state) {
        return shadows.update(device, requestId, old -> old.orElse(state.objectNode()).setAll(state))
                .value()
                .orElseThrow();
    }

    long send(String user, String requestId, String body) {
        if (requestId.isEmpty()) {
            throw new IllegalArgumentException("the request id is empty");
        }
        return coterie.transact(KeyParts.join(user, requestId), body, Long.class, tx -> {
            long number = tx.increment(heads.key(user), 1).orElseThrow();
            tx.put(inbox.key(KeyParts.join(user, String.format(Locale.ROOT, "%010d", number))), body);
            return number;
        });
    }
}
