package coterie.replication.strong.transaction;

import coterie.replication.api.Failure;
import coterie.replication.api.StrongOutcome;
import coterie.replication.api.StrongOutcome.Unresolved;
import coterie.replication.api.StrongRequest;
import coterie.replication.api.TransactionOutcome;
import coterie.replication.api.TransactionRequest;
import coterie.replication.api.TransactionRequest.Part;
import coterie.replication.shard.Event;
import coterie.replication.strong.register.Intent;
import coterie.replication.strong.register.Version;
import coterie.replication.strong.transaction.TransactionRecordKey.Stored;
import coterie.ring.Key;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates one transaction. It opens the transaction record, places an intent on each key, and
 * decides with one change of the record.
 *
 * <p>The first attempt acquires all keys at once and never waits. If a key was held, later attempts
 * acquire the keys in order and wait at each, which prevents deadlock. After any failure, the
 * coordinator reads the record and starts a new attempt, which voids whatever the previous one
 * left.
 */
final class TransactionCoordinator {

    private final DeadlineScope task;
    private final TransactionCleanup cleanup;
    private final Supplier<Version> versions;
    private final TransactionRequest request;
    private final BiConsumer<DeadlineScope, Runnable> whileHeld;
    private final Consumer<TransactionOutcome> listener;
    private final TransactionRecordKey recordKey;
    private final IntentResolver intents;
    private final long digest;
    private final Set<Version> ownTries = new HashSet<>();
    private boolean hasOpened;
    private boolean waitsInOrder;
    private boolean mayBeDecided;

    /**
     * @param versions names each try
     * @param whileHeld runs once a try holds all keys, and lets it commit by its second argument
     */
    TransactionCoordinator(
            TransactionEnvironment site,
            TransactionCleanup cleanup,
            Supplier<Version> versions,
            TransactionRequest request,
            BiConsumer<DeadlineScope, Runnable> whileHeld,
            Consumer<TransactionOutcome> listener) {
        this.task = new DeadlineScope(site, request.timeoutNanos(), this::giveUp);
        this.cleanup = cleanup;
        this.versions = versions;
        this.request = request;
        this.whileHeld = whileHeld;
        this.listener = listener;
        this.recordKey = new TransactionRecordKey(task, request.id());
        this.intents = new IntentResolver(task);
        this.waitsInOrder = request.parts().size() == 1;
        this.digest = TransactionRecord.digestOf(request);
    }

    /** Most ids are new, so the record is read only if it turns out to be there. */
    void start() {
        open(null);
    }

    private void open(@Nullable Stored before) {
        Version attempt = versions.get();
        ownTries.add(attempt);
        List<Key> keys = request.parts().stream().map(Part::key).toList();
        recordKey.replace(
                before,
                new TransactionRecord(digest, attempt, TransactionRecord.Undecided.OPEN, keys),
                open -> {
                    if (before == null || before.record().keys().isEmpty()) {
                        holdAll(open);
                    } else {
                        intents.removeAll(before.record(), () -> holdAll(open));
                    }
                },
                this::lookAgain);
    }

    private void holdAll(Stored open) {
        SortedMap<Key, StrongOutcome> missed = new TreeMap<>();
        if (hasOpened) {
            task.happened(Event.TRANSACTION_TRIED_AGAIN);
        }
        hasOpened = true;
        if (waitsInOrder) {
            holdInOrder(open, request.parts().iterator(), missed);
        } else {
            DeadlineScope.forEach(
                    request.parts(),
                    (part, over) -> hold(open, part, missed, over),
                    () -> conclude(open, missed));
        }
    }

    private void holdInOrder(
            Stored open, Iterator<Part> parts, SortedMap<Key, StrongOutcome> missed) {
        if (parts.hasNext() && missed.isEmpty()) {
            hold(open, parts.next(), missed, () -> holdInOrder(open, parts, missed));
        } else {
            conclude(open, missed);
        }
    }

    /** Puts the intent on a key, or notes in {@code missed} why it is not known to be there. */
    private void hold(Stored open, Part part, Map<Key, StrongOutcome> missed, Runnable over) {
        Key key = part.key();
        Intent intent = new Intent(request.id(), open.record().attempt(), part.next());
        Runnable again = () -> hold(open, part, missed, over);
        task.ask(
                key,
                new StrongRequest.Intend(intent, part.condition(), waitsInOrder),
                request.fence(),
                outcome -> {
                    Runnable miss =
                            () -> {
                                missed.put(key, outcome);
                                over.run();
                            };
                    switch (outcome) {
                        case StrongOutcome.Changed _ -> over.run();
                        case Unresolved seen when !waitsInOrder ->
                                intents.removeIfEnded(key, seen.state(), again, miss);
                        case Unresolved seen -> intents.remove(key, seen.state(), again);
                        case StrongOutcome _ -> miss.run();
                    }
                });
    }

    private void conclude(Stored open, SortedMap<Key, StrongOutcome> missed) {
        for (Map.Entry<Key, StrongOutcome> one : missed.entrySet()) {
            if (one.getValue() instanceof StrongOutcome.Rejection why) {
                decide(open, new TransactionOutcome.Refused(one.getKey(), why));
                return;
            }
        }
        if (missed.isEmpty()) {
            whileHeld.accept(
                    task,
                    () -> decide(open, new TransactionOutcome.Committed(open.record().attempt())));
        } else if (missed.firstEntry().getValue() instanceof Failure failure) {
            task.retry(() -> lookAgain(failure));
        } else {
            waitsInOrder = true;
            open(open);
        }
    }

    /**
     * A rejection is recorded like a commit, since another try of the id may be in progress
     * elsewhere.
     */
    private void decide(Stored open, TransactionOutcome outcome) {
        mayBeDecided = true;
        recordKey.replace(
                open,
                open.record().with(new TransactionRecord.Decided(outcome)),
                this::continueFrom,
                this::lookAgain);
    }

    private void lookAgain(StrongOutcome why) {
        if (why instanceof Failure.StorageFull full && !mayBeDecided) {
            giveUp(full);
        } else {
            recordKey.read(this::continueFrom);
        }
    }

    private void continueFrom(@Nullable Stored stored) {
        if (stored == null) {
            open(null);
            return;
        }
        TransactionRecord record = stored.record();
        if (record.digest() != digest) {
            answer(StrongOutcome.IdInUse.ID_IN_USE);
        } else if (record.status()
                instanceof TransactionRecord.Decided(TransactionOutcome outcome)) {
            // The clean-up leaves first, so that the client's next request seldom meets an intent.
            cleanup.finish(recordKey.key(), stored);
            answer(outcome);
        } else if (record.isOpen() && hasOpened && !ownTries.contains(record.attempt())) {
            // The client has tried again elsewhere, and two who displace each other never finish.
            task.waitsAt(request.parts().getFirst().key());
            recordKey.awaitEnd(record.attempt(), this::continueFrom);
        } else {
            open(stored);
        }
    }

    /** Ends without an outcome, and frees the keys so that nobody has to wait for them. */
    private void giveUp(Failure failure) {
        cleanup.abandon(recordKey.key(), ownTries::contains, () -> {});
        answer(failure);
    }

    private void answer(TransactionOutcome outcome) {
        task.end();
        listener.accept(outcome);
    }
}
