package coterie.replication.rollback;

import coterie.cluster.environment.Environment;
import coterie.cluster.environment.StateStore;
import coterie.cluster.message.PositionReport;
import coterie.replication.rollback.RollbackMessage.PurgeReport;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Stores the progress of the other members and the {@link PurgeWatermark}, so that they can detect
 * their own rollbacks, and whether those are harmful. It is the only writer of the {@link
 * RunHistory}, which also holds this node's runs.
 */
final class Witness {

    /** How long the positions of other members wait in memory before they are saved. */
    static final long POSITION_SAVE_NANOS = 1_000_000_000L;

    private final Environment environment;
    private final Supplier<Epoch> epoch;
    private final StateStore store;
    private final PurgeWatermark watermark;
    private final long guessedPurgeMillis;
    private final UnaryOperator<RunHistory> beforeSave;
    private final Runnable afterSave;
    private final Set<NodeId> membersAwaitingReply = new TreeSet<>();
    private final Map<NodeId, ProcessRun> unsavedPositions = new TreeMap<>();
    private RunHistory history;
    private boolean isSaving;
    private boolean needsAnotherSave;
    private boolean isSaveScheduled;
    private boolean hasUnsavedWatermark;

    /**
     * @param beforeSave adds this node's own runs to each history that is saved
     * @param afterSave runs once that history is durable
     */
    Witness(
            Environment environment,
            Supplier<Epoch> epoch,
            RollbackInputs inputs,
            RunHistory history,
            PurgeWatermark watermark,
            UnaryOperator<RunHistory> beforeSave,
            Runnable afterSave) {
        this.environment = environment;
        this.epoch = epoch;
        this.store = inputs.store();
        this.watermark = watermark;
        this.guessedPurgeMillis = inputs.guessedPurgeMillis();
        this.history = history;
        this.beforeSave = beforeSave;
        this.afterSave = afterSave;
    }

    /**
     * Returns or updates this node's record of a member. A query is served from memory, so that a
     * full disk here prevents no other node from starting. An update is acknowledged once it is on
     * disk.
     */
    void onMessage(NodeId from, WitnessRequest request) {
        onPurgeReport(request.purges());
        if (request.runId() == ProcessRun.NONE.id()) {
            sendWitnessReply(from);
            return;
        }
        RunHistory before = history;
        mergeReportedPositions();
        history =
                history.withPeerRun(
                        from,
                        new ProcessRun(
                                request.runId(),
                                request.checkpoint(),
                                request.position(),
                                request.runOrder()));
        if (isSaving || !history.equals(before)) {
            membersAwaitingReply.add(from);
            save();
        } else {
            sendWitnessReply(from);
        }
    }

    /** A member reports its position. That happens with most writes, so saves are batched. */
    void onMessage(NodeId from, PositionReport report) {
        scheduleSave();
        ProcessRun reported =
                new ProcessRun(report.runId(), 0, report.position(), report.runOrder());
        unsavedPositions.merge(
                from,
                reported,
                (previous, latest) ->
                        previous.id() == latest.id()
                                ? previous.merged(latest)
                                : previous.runOrder() > latest.runOrder() ? previous : latest);
    }

    /**
     * Merges a purge report, and saves the watermark if it has risen. If a save is already
     * scheduled, the watermark waits for it, so that a series of purges does not cause a save each.
     */
    void onPurgeReport(PurgeReport report) {
        if (watermark.merge(report)) {
            hasUnsavedWatermark = true;
            if (!isSaveScheduled) {
                save();
                scheduleSave();
            }
        }
    }

    private void scheduleSave() {
        if (!isSaveScheduled) {
            isSaveScheduled = true;
            environment.schedule(POSITION_SAVE_NANOS, this::saveIfChanged);
        }
    }

    private void saveIfChanged() {
        isSaveScheduled = false;
        if (hasUnsavedWatermark || !unsavedPositions.isEmpty()) {
            save();
        }
    }

    private void mergeReportedPositions() {
        unsavedPositions.forEach(
                (member, reported) -> history = history.withPeerRun(member, reported));
        unsavedPositions.clear();
    }

    private void sendWitnessReply(NodeId member) {
        ProcessRun reported = unsavedPositions.get(member);
        ProcessRun latestRun =
                (reported == null ? history : history.withPeerRun(member, reported))
                        .latestRunOf(member);
        environment.send(
                member,
                new WitnessReply(
                        epoch.get(),
                        latestRun.id(),
                        latestRun.checkpoint(),
                        latestRun.position(),
                        latestRun.runOrder(),
                        watermark.report(),
                        guessedPurgeMillis));
    }

    void savePositionOf(NodeId member) {
        if (unsavedPositions.containsKey(member)) {
            save();
        }
    }

    void retainMembers(List<NodeId> members) {
        history = history.retainMembers(members);
    }

    /** Only one save runs at a time. Changes made meanwhile go into the next save. */
    void save() {
        needsAnotherSave = isSaving;
        if (isSaving) {
            return;
        }
        isSaving = true;
        hasUnsavedWatermark = false;
        mergeReportedPositions();
        history = beforeSave.apply(history);
        List<NodeId> waitingMembers = List.copyOf(membersAwaitingReply);
        membersAwaitingReply.clear();
        store.save(history.encode(), () -> onSaved(waitingMembers));
    }

    private void onSaved(List<NodeId> waitingMembers) {
        isSaving = false;
        waitingMembers.forEach(this::sendWitnessReply);
        afterSave.run();
        if (needsAnotherSave) {
            save();
        }
    }
}
