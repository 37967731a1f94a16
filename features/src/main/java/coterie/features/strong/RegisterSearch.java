package coterie.features.strong;

import coterie.cluster.environment.TaskGroup;
import coterie.cluster.shard.PeerCall;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.features.strong.replica.RegisterDigests;
import coterie.features.strong.replica.RegisterTrees;
import coterie.ring.HashRange;
import coterie.ring.Key;
import coterie.ring.NodeId;
import coterie.ring.PartitionId;
import coterie.storage.merkle.SegmentQuery;
import coterie.storage.merkle.TreeQuery;
import coterie.storage.merkle.TreeShape;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.scan.RegisterLookup.Span;
import coterie.storage.scan.ShardTable;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Descends through the Merkle trees of a partition's registers, and then through the segments of
 * its collections. It finds the spans with registers that a peer may lack or, without a peer, the
 * spans with {@linkplain RegisterDigests#UNSETTLED unsettled} registers.
 */
public final class RegisterSearch {

    private static final int SPANS_PER_BATCH = 128;

    public enum Outcome {
        COMPLETE,
        /** The trees cannot be compared now, for example because they are being rebuilt. */
        NOT_COMPARABLE,
        FAILED
    }

    /** Some registers that are still to be narrowed down or read. */
    private sealed interface Part {}

    private record Node(int level, int index) implements Part {}

    private record Divisible(Span span) implements Part {}

    private record Found(Span span) implements Part {}

    private final ShardContext shard;
    private final RegisterTrees trees;
    private final PartitionId partition;
    private final @Nullable NodeId peer;
    private final BiConsumer<List<Span>, Consumer<Boolean>> reader;
    private final Consumer<Outcome> listener;

    /** In storage order. */
    private final Deque<Part> pending = new ArrayDeque<>();

    private List<Span> batch = new ArrayList<>();
    private Outcome outcome = Outcome.COMPLETE;
    private boolean hasSegments;

    /**
     * @param reader reads some spans, and then reports whether the search should continue
     */
    public RegisterSearch(
            ShardContext shard,
            RegisterTrees trees,
            PartitionId partition,
            @Nullable NodeId peer,
            BiConsumer<List<Span>, Consumer<Boolean>> reader,
            Consumer<Outcome> listener) {
        this.shard = shard;
        this.trees = trees;
        this.partition = partition;
        this.peer = peer;
        this.reader = reader;
        this.listener = listener;
    }

    public void start() {
        pending.add(new Node(0, 0));
        advance();
    }

    private void advance() {
        while (batch.size() < SPANS_PER_BATCH && pending.peek() instanceof Found(Span span)) {
            pending.remove();
            batch.add(span);
        }
        if (outcome != Outcome.COMPLETE || (pending.isEmpty() && batch.isEmpty())) {
            listener.accept(outcome);
        } else if (pending.isEmpty() || batch.size() == SPANS_PER_BATCH) {
            List<Span> spans = batch;
            batch = new ArrayList<>();
            reader.accept(
                    spans,
                    shouldContinue -> {
                        outcome = shouldContinue ? outcome : Outcome.FAILED;
                        advance();
                    });
        } else {
            narrowFirstParts();
        }
    }

    /** Narrows several at once, because each may take a round trip to another region. */
    private void narrowFirstParts() {
        List<List<Part>> results = new ArrayList<>();
        TaskGroup queries =
                new TaskGroup(() -> {
                    results.reversed()
                            .forEach(parts -> parts.reversed().forEach(pending::addFirst));
                    advance();
                });
        while (!pending.isEmpty() && results.size() < RegisterTrees.MAX_QUERIES_IN_FLIGHT) {
            Part part = pending.remove();
            List<Part> result = new ArrayList<>();
            results.add(result);
            switch (part) {
                case Found _ -> result.add(part);
                case Node node -> {
                    Runnable onDone = queries.add();
                    trees.enqueue(release -> narrow(node, result, () -> runBoth(release, onDone)));
                }
                case Divisible(Span span) -> {
                    Runnable onDone = queries.add();
                    trees.enqueue(release -> narrow(span, result, () -> runBoth(release, onDone)));
                }
            }
        }
        queries.close();
    }

    private static void runBoth(Runnable first, Runnable second) {
        first.run();
        second.run();
    }

    private int minClass() {
        return peer == null ? RegisterDigests.UNSETTLED : RegisterDigests.SETTLED;
    }

    private void narrow(Node node, List<Part> result, Runnable onDone) {
        shard.engine()
                .readTreeNode(
                        ShardTable.REGISTERS,
                        new TreeQuery(partition, minClass(), node.level(), node.index()),
                        view -> {
                            if (view == null || !view.trusted()) {
                                abort(Outcome.NOT_COMPARABLE, onDone);
                            } else if (view.digest().isNone()) {
                                onDone.run();
                            } else {
                                hasSegments |= view.hasSegments();
                                readOtherSide(
                                        id ->
                                                new RegisterRequest.TreeNode(
                                                        id,
                                                        shard.epoch(),
                                                        partition,
                                                        node.level(),
                                                        node.index()),
                                        view.children().size(),
                                        theirs -> addChildren(node, view, theirs, result),
                                        onDone);
                            }
                        });
    }

    private void addChildren(
            Node node, TreeView view, List<@Nullable VersionDigest> theirs, List<Part> result) {
        TreeShape shape = trees.shape().withSplits(view.splits());
        List<VersionDigest> children = view.children();
        if (theirs.size() != children.size()) { // the peer's tree is shallower
            result.add(leaf(shape.range(partition, node.level(), node.index())));
            return;
        }
        for (int i = 0; i < children.size(); i++) {
            if (mayDiffer(children.get(i), theirs.get(i))) {
                int level = node.level() + 1;
                int index = node.index() * children.size() + i;
                result.add(
                        level == shape.depth()
                                ? leaf(shape.range(partition, level, index))
                                : new Node(level, index));
            }
        }
    }

    private Part leaf(HashRange hashes) {
        return part(hashes, null, null, hasSegments);
    }

    private static Part part(
            HashRange hashes, @Nullable Key after, @Nullable Key upTo, boolean isDivisible) {
        Span span = new Span(hashes, after, upTo);
        return isDivisible ? new Divisible(span) : new Found(span);
    }

    /** What only the peer has is found by the peer's own search. */
    private static boolean mayDiffer(@Nullable VersionDigest ours, @Nullable VersionDigest theirs) {
        return ours == null || (!ours.isNone() && !ours.equals(theirs));
    }

    private void narrow(Span span, List<Part> result, Runnable onDone) {
        shard.engine()
                .readSegments(
                        ShardTable.REGISTERS,
                        new SegmentQuery.Divide(
                                minClass(), span.hashes(), span.after(), span.upTo()),
                        ours -> {
                            if (ours == null) {
                                abort(Outcome.NOT_COMPARABLE, onDone);
                            } else if (ours.digests().isEmpty()) {
                                result.add(new Found(span));
                                onDone.run();
                            } else {
                                readOtherSide(
                                        id ->
                                                new RegisterRequest.Segments(
                                                        id,
                                                        shard.epoch(),
                                                        partition,
                                                        ours.boundaries()),
                                        ours.digests().size(),
                                        theirs -> addRanges(span, ours, theirs, result),
                                        onDone);
                            }
                        });
    }

    private static void addRanges(
            Span span,
            SegmentQuery.Result ours,
            List<@Nullable VersionDigest> theirs,
            List<Part> result) {
        List<Key> boundaries = ours.boundaries();
        if (!boundaries.getFirst().equals(span.after())) {
            result.add(part(span.hashes(), span.after(), boundaries.getFirst(), false));
        }
        for (int i = 0; i < ours.digests().size(); i++) {
            if (mayDiffer(ours.digests().get(i), i < theirs.size() ? theirs.get(i) : null)) {
                result.add(
                        part(
                                span.hashes(),
                                boundaries.get(i),
                                boundaries.get(i + 1),
                                ours.isDivisible()));
            }
        }
        if (!boundaries.getLast().equals(span.upTo())) {
            // The query may have reached its limit before the last boundary.
            result.add(part(span.hashes(), boundaries.getLast(), span.upTo(), ours.isDivisible()));
        }
    }

    /** Without a peer, the other side is empty. */
    private void readOtherSide(
            LongFunction<RegisterRequest<RegisterReply.Digests>> request,
            int count,
            Consumer<List<@Nullable VersionDigest>> onDigests,
            Runnable onDone) {
        if (peer == null) {
            onDigests.accept(Collections.nCopies(count, null));
            onDone.run();
            return;
        }
        new PeerCall(shard, peer, Proposers.CALL_TIMEOUT_NANOS)
                .onlyIfResponsive()
                .send(
                        request,
                        reply -> {
                            if (reply.isTrusted()) {
                                onDigests.accept(reply.digests());
                                onDone.run();
                            } else {
                                abort(Outcome.NOT_COMPARABLE, onDone);
                            }
                        },
                        _ -> abort(Outcome.FAILED, onDone));
    }

    private void abort(Outcome cause, Runnable onDone) {
        outcome = cause;
        onDone.run();
    }
}
