package coterie.http.keys.body;

import coterie.cluster.api.FeedOutcome;
import coterie.http.edge.Offload;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReferenceArray;
import org.jspecify.annotations.Nullable;

/**
 * Lets consumers that shared the read of a large event also share its JSON, and count its memory
 * once. Thread-safe.
 */
public final class EventDocuments {
    private static final int MAX_SHARED = 1_024;

    /**
     * Indexed by the event's identity. Only the pages that wait for a worker keep a document alive.
     */
    private final AtomicReferenceArray<@Nullable WeakReference<Document>> recent =
            new AtomicReferenceArray<>(MAX_SHARED);

    /**
     * The events of a page.
     *
     * @param ownBytes the part of {@code bytes} that no earlier page holds
     */
    public record Page(List<Document> documents, long bytes, long ownBytes) {}

    /** An event that is serialized at most once. */
    public static final class Document {
        private final FeedOutcome.Event event;
        private byte @Nullable [] json;

        private Document(FeedOutcome.Event event) {
            this.event = event;
        }

        public synchronized byte[] json() {
            if (json == null) {
                json = ObjectDocument.toJson(event);
            }
            return json;
        }
    }

    @SuppressWarnings("ReferenceEquality") // equals would compare the values
    public Page of(List<FeedOutcome.Event> events) {
        List<Document> documents = new ArrayList<>(events.size());
        long totalBytes = 0;
        long ownBytes = 0;
        for (FeedOutcome.Event event : events) {
            long bytes =
                    ObjectDocument.weightBytes(
                            event.key(), event.ordinaryValue(), event.strongValue());
            int slot = Math.floorMod(System.identityHashCode(event), MAX_SHARED);
            WeakReference<Document> reference = recent.get(slot);
            Document document = reference == null ? null : reference.get();
            if (document == null || document.event != event) {
                document = new Document(event);
                ownBytes += bytes;
                // Smaller events may be serialized on an event loop,
                // which must not wait for a lock.
                if (bytes >= Offload.MIN_BYTES) {
                    recent.set(slot, new WeakReference<>(document));
                }
            }
            documents.add(document);
            totalBytes += bytes;
        }
        return new Page(documents, totalBytes, ownBytes);
    }
}
