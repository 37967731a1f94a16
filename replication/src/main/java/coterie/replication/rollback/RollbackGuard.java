package coterie.replication.rollback;

import coterie.cluster.environment.Backoff;
import coterie.cluster.environment.Environment;
import coterie.cluster.environment.Event;
import coterie.cluster.environment.RollbackWitnesses;
import coterie.cluster.message.PositionReport;
import coterie.cluster.metadata.MemberDirectories.Registration;
import coterie.replication.rollback.PurgeHistory.Acceptance;
import coterie.replication.rollback.ReturnCheck.Members;
import coterie.replication.rollback.ReturnCheck.Progress;
import coterie.replication.rollback.ReturnCheck.Reply;
import coterie.replication.rollback.ReturnCheck.Risk;
import coterie.replication.rollback.ReturnCheck.State;
import coterie.replication.rollback.ReturnCheck.Verdict;
import coterie.replication.rollback.RollbackMessage.PurgeReport;
import coterie.replication.rollback.RollbackMessage.WitnessReply;
import coterie.replication.rollback.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this node's data directory was rolled back, for example to a backup. Its {@link
 * Witness} lets the other members do the same.
 *
 * <p>A rolled-back directory would reuse dots and break its Paxos promises. So each run of a node
 * ({@link ProcessRun}) has a random id, and the node reports that id and its storage position to
 * other members, its witnesses, before it acknowledges a write. A starting node queries all
 * members. If one has recorded more progress than the directory contains, the node counts as having
 * lost its disk. (Matetic et al., "ROTE", USENIX Security 2017, protect enclaves in the same way.)
 *
 * <p>This class gathers the replies, and acts on the verdict of the {@link ReturnCheck}. Unless its
 * directory is new, the node shares no record with a member before that member has responded,
 * because it could otherwise spread values that were deleted.
 *
 * <p>A member learns of the new run only after its reply has been processed, so that a crash in
 * between cannot hide a rollback. The shards keep their incarnations only after every member has
 * stored this run.
 */
public final class RollbackGuard implements RollbackWitnesses {

    /** The pauses between requests to a member that has not stored this run yet. */
    static final Backoff RETRY_BACKOFF = new Backoff(500_000_000L, 60_000_000_000L);

    /**
     * The interval between checkpoints while the node writes. Checkpoints also cover background
     * writes.
     */
    static final long CHECKPOINT_INTERVAL_NANOS = 10_000_000_000L;

    /**
     * The number of members to which a checkpoint is sent. A few suffice, because the next start
     * queries all members.
     */
    static final int CHECKPOINT_FANOUT = 3;

    /** How often an idle node records that its directory is still current. */
    static final long IDLE_SAVE_NANOS = 600_000_000_000L;

    /**
     * Whether the shards have durably recorded a detected rollback. Until they have, this run is
     * not announced to the members, whose records of earlier runs are the only evidence.
     */
    private enum Loss {
        NONE,
        RECORDING,
        RECORDED
    }

    private final Environment environment;
    private final RollbackPort port;
    private final Supplier<Epoch> epoch;
    private final RollbackInputs inputs;
    private final ReturnCheck check;
    private final PurgeWatermark watermark;
    private final Witness witness;
    private final long startedNanos;
    private final Map<NodeId, Reply> replies = new TreeMap<>();
    private final Set<NodeId> disconnectedMembers = new TreeSet<>();
    private final Set<NodeId> membersStoringThisRun = new TreeSet<>();
    private Loss loss = Loss.NONE;
    private boolean isTrusted;
    private boolean haveAllReplied;
    private long checkpoint;
    private long savingCheckpoint;
    private long savedCheckpoint;
    private long checkpointPosition;
    private boolean isRunSaved;
    private @Nullable Long currentAtSavedNanos;
    private volatile Verdict verdict;
    private volatile Set<NodeId> uncheckedMembers;
    private volatile long runOrder;
    private volatile List<NodeId> witnesses = List.of();
    private volatile boolean isCheckComplete;
    private volatile boolean isVerifiedByPeer;
    private volatile @Nullable Acceptance acceptance;

    /**
     * @param epoch supplies this node's ring epoch; called from any thread
     */
    public RollbackGuard(
            RollbackInputs inputs,
            Environment environment,
            RollbackPort port,
            Supplier<Epoch> epoch) {
        this.environment = environment;
        this.port = port;
        this.epoch = epoch;
        this.inputs = inputs;
        RunHistory history = inputs.history().withFinalPosition(port.recoveredPosition());
        this.check =
                new ReturnCheck(
                        history,
                        currentAtMillis(history, port.oldestHintedRequestMillis()),
                        inputs.isCopiedDirectory(),
                        inputs.isReadmitted(),
                        inputs.isAccepted());
        // A new disk has no record of earlier runs, so the wall clock ensures that this run is
        // ordered after them. If the clock was set back, a member that remembers such a run can
        // trigger one unnecessary repair.
        this.runOrder = Math.max(history.nextOrder(), environment.wallMillis());
        this.checkpointPosition = port.position();
        this.startedNanos = environment.nanos();
        this.verdict = new Verdict(State.CHECKING, null, List.of(), Risk.NONE);
        this.acceptance = history.purges().acceptance();
        this.uncheckedMembers = check.hasPast() ? Set.copyOf(port.otherMembers()) : Set.of();
        this.watermark = new PurgeWatermark(environment, history);
        this.witness =
                new Witness(
                        environment,
                        epoch,
                        inputs,
                        history,
                        watermark,
                        this::beforeSave,
                        this::onSaved);
    }

    /**
     * Returns the purge time up to which the directory counts as current: the saved time, or the
     * start of the request behind its oldest hint if that is earlier. A hint that was stored after
     * the last save can still hold a value that was deleted before that save.
     */
    private static long currentAtMillis(RunHistory history, OptionalLong hintedMillis) {
        return history.currentAtMillis() <= 0 || hintedMillis.isEmpty()
                ? history.currentAtMillis()
                : Math.clamp(
                        history.purges().clock().earliestAt(hintedMillis.getAsLong()),
                        1,
                        history.currentAtMillis());
    }

    /**
     * Starts querying the members, and records this run in the directory before any member learns
     * of it.
     */
    public void start() {
        witness.save();
        queryPeriodically(0);
        updateStatus();
        environment.schedule(ReturnCheck.DISCONNECTED_TIMEOUT_NANOS, this::updateStatus);
        environment.schedule(ReturnCheck.TIMEOUT_NANOS, this::updateStatus);
        environment.schedule(CHECKPOINT_INTERVAL_NANOS, this::checkpointPeriodically);
    }

    /**
     * Whether the start-up check has finished. Until then this node may have lost data without
     * knowing it. Thread-safe.
     */
    public boolean isCheckComplete() {
        return isCheckComplete;
    }

    /**
     * Whether at least one member's reply has been processed, or there are no other members. A
     * timeout never makes this true. Thread-safe.
     */
    public boolean isVerifiedByPeer() {
        return isVerifiedByPeer;
    }

    /** Whether this node may send requests and replies to the member. Thread-safe. */
    public boolean mayShareRecordsWith(NodeId member) {
        // updateStatus() publishes the verdict before it shrinks the set. Reading them in the
        // opposite order ensures that a member's removal is seen together with its verdict.
        return !uncheckedMembers.contains(member) && !verdict.state().isQuarantined();
    }

    /**
     * Whether this directory may replace the one that the metadata registers for this member. It
     * may if it is new, or if the check has found it current.
     */
    public boolean mayTakeOver() {
        return !check.hasPast() || isCurrent();
    }

    /** See {@link ProcessRun#runOrder}. */
    public long runOrder() {
        return runOrder;
    }

    public PurgeWatermark watermark() {
        return watermark;
    }

    /** Whether an earlier start was refused, and some members have yet to reply. Thread-safe. */
    public boolean isStillRefused() {
        return check.isStillRefused() && !isCheckComplete;
    }

    /** See {@link RunHistory#copyId}. */
    public long copyId() {
        return check.history().copyId();
    }

    /**
     * The last time that an operator let this directory serve although it was rolled back past a
     * purge.
     */
    public @Nullable Acceptance acceptance() {
        return acceptance;
    }

    /** This node has purged a tombstone that some replica stored at this purge time. */
    public void onPurged(long storedAtMillis) {
        watermark.onLocalPurge();
        witness.onPurgeReport(new PurgeReport(0, storedAtMillis));
    }

    /** The members whose replies are still needed to verify a copied directory. Thread-safe. */
    public List<NodeId> awaitedMembers() {
        return verdict.awaited();
    }

    /**
     * Treats a copied directory as current, for example at an operator's request, so that the
     * normal timeouts apply.
     */
    public void trustCopiedDirectory() {
        isTrusted = true;
        witness.save();
        updateStatus();
    }

    @Override
    public List<NodeId> connectedWitnesses() {
        return witnesses;
    }

    @Override
    public PositionReport positionReport() {
        return new PositionReport(epoch.get(), inputs.runId(), port.position(), runOrder);
    }

    /**
     * Sends a request even if the member has already stored this run, because it may have lost its
     * disk since.
     */
    public void onConnected(NodeId member) {
        disconnectedMembers.remove(member);
        sendWitnessRequest(member);
        updateStatus();
    }

    /**
     * Saves the member's position, because its directory may be rolled back while it is down. Also
     * reports this node's position to another witness, in case only the disconnected member knew
     * it.
     */
    public void onDisconnected(NodeId member) {
        disconnectedMembers.add(member);
        witness.savePositionOf(member);
        boolean wasWitness = witnesses.contains(member);
        updateStatus();
        if (wasWitness && port.position() > checkpointPosition && !witnesses.isEmpty()) {
            environment.send(witnesses.getFirst(), positionReport());
        }
    }

    /**
     * Takes a checkpoint, because this node may have voted on the change. The set of members may
     * also have changed.
     */
    public void onMetadataChanged() {
        updateStatus();
        takeCheckpoint();
    }

    private void queryPeriodically(int attempts) {
        List<NodeId> pendingMembers = new ArrayList<>(port.otherMembers());
        pendingMembers.removeAll(membersStoringThisRun);
        pendingMembers.removeAll(disconnectedMembers);
        pendingMembers.forEach(this::sendWitnessRequest);
        // This node holds back its messages to a member until that member replies. While any is
        // unchecked, retry without backing off, so that a lost query delays them only briefly.
        boolean isUrgent = port.otherMembers().stream().anyMatch(uncheckedMembers::contains);
        environment.schedule(
                RETRY_BACKOFF.maxDelayNanos(isUrgent ? 0 : attempts),
                () -> queryPeriodically(attempts + 1));
    }

    /**
     * First requests the member's record of this node. Once that reply has been processed, asks the
     * member to store this run.
     */
    private void sendWitnessRequest(NodeId member) {
        if (!replies.containsKey(member)) {
            environment.send(
                    member, new WitnessRequest(epoch.get(), 0, 0, 0, 0, watermark.report()));
        } else if (mayAnnounceRun()) {
            environment.send(
                    member,
                    new WitnessRequest(
                            epoch.get(),
                            inputs.runId(),
                            savedCheckpoint,
                            port.position(),
                            runOrder,
                            watermark.report()));
        }
    }

    /**
     * Whether this node may ask members to store this run. A member then reports this run instead
     * of the one that proves a rollback. So the shards must record the rollback first, or a crash
     * would leave no evidence of it.
     */
    private boolean mayAnnounceRun() {
        return isRunSaved
                && verdict.state() != State.REFUSED
                && !hasUnrecordedLoss()
                && !mayHaveSuccessor();
    }

    private boolean hasUnrecordedLoss() {
        return loss != Loss.RECORDED && !check.lostRuns(replies.values()).isEmpty();
    }

    /**
     * Whether a younger directory may have replaced this one. One member may know of that successor
     * while another does not. If the second member stored this run, the successor would count as
     * rolled back at its next start, and lose its vote.
     */
    private boolean mayHaveSuccessor() {
        return !isCheckComplete && check.hasPast() && otherRegisteredDirectory() != null;
    }

    private @Nullable Registration otherRegisteredDirectory() {
        Registration registered = port.registeredDirectory();
        return registered == null || registered.current() == inputs.directoryId()
                ? null
                : registered;
    }

    /** Checks a member's record of this node against the data directory. */
    public void onMessage(NodeId from, WitnessReply reply) {
        ProcessRun witnessedRun =
                new ProcessRun(
                        reply.runId(), reply.checkpoint(), reply.position(), reply.runOrder());
        boolean storesThisRun = witnessedRun.id() == inputs.runId();
        if (!replies.containsKey(from)) {
            onFirstReply(
                    new Reply(
                            from,
                            storesThisRun ? ProcessRun.NONE : witnessedRun,
                            reply.purges().watermarkMillis(),
                            reply.guessedPurgeMillis(),
                            haveAllReplied));
        }
        if (storesThisRun) {
            membersStoringThisRun.add(from);
            if (loss == Loss.NONE && membersStoringThisRun.containsAll(port.otherMembers())) {
                port.keepIncarnations();
            }
        }
        witness.onPurgeReport(reply.purges());
        updateStatus();
    }

    private void onFirstReply(Reply reply) {
        boolean wasWithheld = mayHaveSuccessor();
        replies.put(reply.member(), reply);
        runOrder = Math.max(runOrder, reply.witnessed().runOrder() + 1);
        updateStatus();
        // The shards have already recorded a rollback, and their repair also covers the lost run
        // that this reply reveals. Only the history must be saved again, to include that run.
        if (loss == Loss.RECORDED && !check.history().isConsistentWith(reply.witnessed())) {
            witness.save();
        }
        if (!wasWithheld) {
            sendWitnessRequest(reply.member());
        }
    }

    /**
     * Gets a new verdict, and acts on what has changed. A refusal stands until the process ends.
     */
    private void updateStatus() {
        Verdict previous = verdict;
        if (previous.state() == State.REFUSED) {
            return;
        }
        List<NodeId> others = port.otherMembers();
        boolean wasWithheld = mayHaveSuccessor();
        boolean wasComplete = isCheckComplete;
        Verdict next = currentVerdict(others);
        verdict = next;
        if (next.refusal() != null) {
            witness.save();
            port.onRefused(next.refusal());
            return;
        }
        if (next.risk() != previous.risk()) {
            onRisk(next.risk());
        }
        isCheckComplete = wasComplete || isCurrent() || next.state() == State.UNCONFIRMED;
        isVerifiedByPeer = !hasUnrecordedLoss() && (!replies.isEmpty() || others.isEmpty());
        haveAllReplied |= isCheckComplete && replies.keySet().containsAll(others);
        if (wasWithheld && isCheckComplete) {
            replies.keySet().forEach(this::sendWitnessRequest);
        }
        witnesses =
                mayAnnounceRun()
                        ? others.stream()
                                .filter(member ->
                                        replies.containsKey(member)
                                                && !disconnectedMembers.contains(member))
                                .toList()
                        : List.of();
        updateSharing(previous.state().isQuarantined());
        if (isCheckComplete && !wasComplete) {
            port.onCheckComplete();
        }
        if ((next.state() == State.REPAIRING || next.state() == State.REPAIRING_IN_QUARANTINE)
                && loss == Loss.NONE) {
            recordLoss();
        } else if (isCurrent()
                && currentAtSavedNanos == null
                && (!check.hasPast() || check.awaitsAllMembers())) {
            // If the node crashed before this save, its next start would take the directory for a
            // new one, or wait for all members again.
            currentAtSavedNanos = environment.nanos();
            witness.save();
        }
    }

    private boolean isCurrent() {
        return verdict.state() == State.CURRENT;
    }

    private Verdict currentVerdict(List<NodeId> others) {
        return check.verdict(
                replies.values(),
                new Members(
                        others,
                        new TreeSet<>(others.stream().filter(port::isRemoved).toList()),
                        disconnectedMembers,
                        otherRegisteredDirectory()),
                new Progress(
                        environment.nanos() - startedNanos,
                        isTrusted,
                        loss == Loss.RECORDED,
                        isCheckComplete));
    }

    private void onRisk(Risk risk) {
        switch (risk) {
            case ACCEPTED -> {
                acceptance = new Acceptance(copyId(), environment.wallMillis());
                witness.save();
                port.recordEvent(Event.OLD_COPY_ACCEPTED);
            }
            case UNKNOWN -> port.recordEvent(Event.OLD_COPY_UNCHECKED);
            case NONE -> {}
        }
    }

    private void recordLoss() {
        loss = Loss.RECORDING;
        port.onDataLossDetected(() -> {
            loss = Loss.RECORDED;
            witness.save();
            replies.keySet().forEach(this::sendWitnessRequest);
            updateStatus();
        });
    }

    private void updateSharing(boolean wasQuarantined) {
        Set<NodeId> unchecked = new TreeSet<>(uncheckedMembers);
        boolean hasShrunk = unchecked.removeAll(replies.keySet());
        uncheckedMembers = Set.copyOf(unchecked);
        if (!verdict.state().isQuarantined() && (wasQuarantined || hasShrunk)) {
            port.onSharingAllowed();
        }
    }

    public void onMessage(NodeId from, WitnessRequest request) {
        witness.onMessage(from, request);
    }

    public void onMessage(NodeId from, PositionReport report) {
        witness.onMessage(from, report);
    }

    private void checkpointPeriodically() {
        environment.schedule(CHECKPOINT_INTERVAL_NANOS, this::checkpointPeriodically);
        watermark.readClocks();
        if (port.position() > checkpointPosition) {
            takeCheckpoint();
        } else if (isCurrent()
                && (currentAtSavedNanos == null
                        || environment.nanos() - currentAtSavedNanos >= IDLE_SAVE_NANOS)) {
            witness.save();
        }
    }

    private void takeCheckpoint() {
        checkpoint++;
        checkpointPosition = port.position();
        witness.retainMembers(port.otherMembers());
        witness.save();
    }

    /** Adds this node's own state to the history that is about to be saved. */
    private RunHistory beforeSave(RunHistory current) {
        savingCheckpoint = checkpoint;
        RunHistory history =
                current.withLocalRun(
                                new ProcessRun(
                                        inputs.runId(),
                                        checkpoint,
                                        ProcessRun.RUNNING_POSITION,
                                        runOrder))
                        .withPurges(purgeHistory());
        if (!check.hasPast()) {
            history = history.withLocalRunsFrom(predecessorOrder());
        }
        if (isCurrent()) {
            currentAtSavedNanos = environment.nanos();
            history = history.withCurrentAt(advancedCurrentAt(history));
        } else if (verdict.state() == State.REFUSED) {
            // A late reply can lead to a refusal after the directory has served and saved a later
            // time. Restore the earlier time, or the next start would miss the purge.
            history = history.withCurrentAt(check.history().currentAtMillis());
        }
        if (loss == Loss.RECORDED) {
            for (ProcessRun lostRun : check.lostRuns(replies.values())) {
                history = history.withLocalRun(lostRun);
            }
            history = history.withMinCheckedOrder(runOrder);
        }
        boolean isChecked =
                loss == Loss.RECORDED
                        || (loss == Loss.NONE && (isCheckComplete || isTrusted || !check.isCopy()));
        return isChecked ? history.withFileIdentity(inputs.fileIdentity()) : history;
    }

    /**
     * Returns the highest order among the registration and the runs of earlier directories that
     * this new directory has heard of. All its own runs are raised to that order, whatever the
     * clocks say, including runs that ended before it heard of those directories. Otherwise the
     * {@link ReturnCheck} of a later start would take the predecessor for a successor.
     */
    private long predecessorOrder() {
        Registration other = otherRegisteredDirectory();
        return check.lostRuns(replies.values()).stream()
                .mapToLong(ProcessRun::runOrder)
                .reduce(other == null ? 0 : other.sinceMillis(), Math::max);
    }

    private long advancedCurrentAt(RunHistory history) {
        OptionalLong lagMillis = port.lagMillis();
        long currentAtMillis = history.currentAtMillis();
        if (lagMillis.isPresent()) {
            return Math.max(currentAtMillis, watermark.nowMillis() - lagMillis.getAsLong());
        }
        // A new directory has no records from before its first start.
        long firstRunOrder = history.localRuns().getFirst().runOrder();
        return currentAtMillis > 0
                ? currentAtMillis
                : Math.max(1, watermark.toPurgeTime(firstRunOrder));
    }

    /**
     * Returns the purge history to save. Until the directory has passed the check, it keeps its own
     * watermark instead of the one that members report. An operator may roll back the other members
     * too, which undoes their purges, and the reported watermark would then get them refused.
     */
    private PurgeHistory purgeHistory() {
        PurgeHistory atStart = check.history().purges();
        boolean isAdmitted = isCurrent() || !check.hasPast();
        return new PurgeHistory(
                watermark.readClocks(),
                isAdmitted ? watermark.millis() : atStart.watermarkMillis(),
                verdict.refusal() instanceof Refusal.MissedPurge
                        || (atStart.wasRefused() && !isCurrent()),
                acceptance);
    }

    private void onSaved() {
        // Read first, because updating the status may begin the next save.
        long writtenCheckpoint = savingCheckpoint;
        if (!isRunSaved) {
            isRunSaved = true;
            replies.keySet().forEach(this::sendWitnessRequest);
            updateStatus();
        }
        if (writtenCheckpoint > savedCheckpoint) {
            savedCheckpoint = writtenCheckpoint;
            announceCheckpoint();
        }
    }

    /** Sends the checkpoint to a few random members that have stored this run. */
    private void announceCheckpoint() {
        List<NodeId> members = new ArrayList<>(membersStoringThisRun);
        members.removeAll(disconnectedMembers);
        for (int i = 0; i < CHECKPOINT_FANOUT && !members.isEmpty(); i++) {
            sendWitnessRequest(members.remove(environment.random().nextInt(members.size())));
        }
    }
}
