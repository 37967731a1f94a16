package coterie.replication.rollback;

import coterie.replication.membership.metadata.MemberDirectories.Registration;
import coterie.replication.shard.Backoff;
import coterie.replication.shard.Environment;
import coterie.replication.shard.RollbackWitnesses;
import coterie.replication.transport.message.RollbackMessage.PositionReport;
import coterie.replication.transport.message.RollbackMessage.WitnessReply;
import coterie.replication.transport.message.RollbackMessage.WitnessRequest;
import coterie.ring.Epoch;
import coterie.ring.NodeId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that this node's data directory was restored from a copy. Its {@link Witness} lets the
 * other members do the same.
 *
 * <p>A restored directory would reuse dots and break its Paxos promises. So each run of a node
 * ({@link ProcessRun}) has a random id, and the node reports that id and its storage position to
 * other members, its witnesses, before it acknowledges a write. A starting node queries all
 * members. If one has recorded more progress than the directory contains, the node counts as having
 * lost its disk. (Matetic et al., "ROTE", USENIX Security 2017, protect enclaves in the same way.)
 *
 * <p>Any one member may be the only witness. If the directory's files were copied, the node
 * therefore waits for all members. Otherwise it waits only a few seconds, so that it can restart
 * while another node is down.
 *
 * <p>A directory from the past must also pass the {@link ReturnCheck}. It shares no record with a
 * member before that member has responded.
 *
 * <p>A member learns of the new run only after its reply has been processed, so that a crash in
 * between cannot hide a rollback. The shards keep their incarnations only after every member has
 * stored this run.
 */
public final class RollbackGuard implements RollbackWitnesses {

    /**
     * How long the start-up check waits for members to respond. Meanwhile this node's replies do
     * not count towards quorums.
     */
    static final long TIMEOUT_NANOS = 5_000_000_000L;

    /** The shorter timeout that applies if all members that have not responded are disconnected. */
    static final long DISCONNECTED_TIMEOUT_NANOS = 1_000_000_000L;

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

    /** What the check knows about the data directory. It only moves to later stages. */
    private enum Stage {
        /** The files were copied, so every member must respond. */
        COPIED,
        /** Nothing indicates a rollback so far. A late reply may still reveal one. */
        PRESUMED_CURRENT,
        /**
         * A rollback was detected. This run stays unannounced until the shards have recorded it.
         */
        RECORDING_LOSS,
        LOSS_RECORDED;

        boolean isRolledBack() {
            return this == RECORDING_LOSS || this == LOSS_RECORDED;
        }
    }

    private final Environment environment;
    private final RollbackPort port;
    private final Witness witness;
    private final Supplier<Epoch> epoch;
    private final long runId;
    private final long fileIdentity;
    private final RunHistory historyAtStart;
    private final ReturnCheck returnCheck;
    private final long directoryId;
    private final long startedNanos;
    private final Set<NodeId> disconnectedMembers = new TreeSet<>();
    private final Set<NodeId> respondedMembers = new TreeSet<>();
    private final Set<NodeId> membersTrackingPositions = new TreeSet<>();
    private final Set<NodeId> membersStoringThisRun = new TreeSet<>();
    private final List<ProcessRun> lostRuns = new ArrayList<>();
    private Stage stage;
    private long checkpoint;
    private long savingCheckpoint;
    private long savedCheckpoint;
    private long checkpointPosition;
    private boolean isRunSaved;
    private boolean isRefused;
    private @Nullable Long currentAtSavedNanos;
    private volatile Set<NodeId> uncheckedMembers;
    private volatile boolean isQuarantined;
    private volatile long runOrder;
    private volatile List<NodeId> witnesses = List.of();
    private volatile List<NodeId> awaitedMembers = List.of();
    private volatile boolean isCheckComplete;
    private volatile boolean isVerifiedByPeer;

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
        this.historyAtStart = inputs.history().withFinalPosition(port.recoveredPosition());
        this.runId = inputs.runId();
        this.fileIdentity = inputs.fileIdentity();
        this.stage = inputs.isCopiedDirectory() ? Stage.COPIED : Stage.PRESUMED_CURRENT;
        // A new disk has no record of earlier runs, so the wall clock ensures that this run is
        // ordered after them. If the clock was set back, a member that remembers such a run can
        // trigger one unnecessary repair.
        this.runOrder = Math.max(historyAtStart.nextOrder(), environment.wallMillis());
        this.checkpointPosition = port.position();
        this.startedNanos = environment.nanos();
        this.directoryId = inputs.directoryId();
        this.returnCheck = new ReturnCheck(historyAtStart, inputs.isReadmitted());
        this.uncheckedMembers =
                returnCheck.applies() && port.areAllMembersWitnesses()
                        ? Set.copyOf(port.otherMembers())
                        : Set.of();
        this.witness =
                new Witness(
                        environment,
                        epoch,
                        inputs,
                        historyAtStart,
                        this::beforeSave,
                        this::onSaved);
    }

    /**
     * Starts querying the members, and records this run in the directory before any member learns
     * of it.
     */
    public void start() {
        witness.save();
        queryPeriodically(0);
        updateStatus();
        environment.schedule(DISCONNECTED_TIMEOUT_NANOS, this::updateStatus);
        environment.schedule(TIMEOUT_NANOS, this::updateStatus);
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
        // In the opposite order of their updates.
        return !uncheckedMembers.contains(member) && !isQuarantined;
    }

    /** Whether the directory may displace another: it is new, or a member has let it pass. */
    public boolean mayTakeOver() {
        return !returnCheck.applies() || isConfirmed();
    }

    /** See {@link ProcessRun#runOrder}. */
    public long runOrder() {
        return runOrder;
    }

    private boolean isConfirmed() {
        return isCheckComplete && isVerifiedByPeer && !isRefused;
    }

    /** The members whose replies are still needed to verify a copied directory. Thread-safe. */
    public List<NodeId> awaitedMembers() {
        return awaitedMembers;
    }

    /**
     * Treats a copied directory as current, for example at an operator's request, so that the
     * normal timeouts apply.
     */
    public void trustCopiedDirectory() {
        if (stage == Stage.COPIED) {
            stage = Stage.PRESUMED_CURRENT;
            witness.save();
            updateStatus();
        }
    }

    @Override
    public List<NodeId> connectedWitnesses() {
        return witnesses;
    }

    @Override
    public PositionReport positionReport() {
        return new PositionReport(epoch.get(), runId, port.position(), runOrder);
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
     * Saves the member's position, because the member may be about to be restored. Also reports
     * this node's position to another witness, in case only the disconnected member knew it.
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
        refuseIfNeeded();
        takeCheckpoint();
        updateStatus();
    }

    private void queryPeriodically(int attempts) {
        List<NodeId> pendingMembers = new ArrayList<>(port.otherMembers());
        pendingMembers.removeAll(membersStoringThisRun);
        pendingMembers.removeAll(disconnectedMembers);
        pendingMembers.forEach(this::sendWitnessRequest);
        // A lost query must not keep a member that has just connected in quarantine for long.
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
        if (!respondedMembers.contains(member)) {
            environment.send(member, new WitnessRequest(epoch.get(), 0, 0, 0, 0));
        } else if (mayAnnounceRun()) {
            environment.send(
                    member,
                    new WitnessRequest(
                            epoch.get(), runId, savedCheckpoint, port.position(), runOrder));
        }
    }

    private boolean mayAnnounceRun() {
        return isRunSaved && stage != Stage.RECORDING_LOSS && !isRefused && !mayHaveSuccessor();
    }

    /**
     * One member may know of a successor, and another not. If that one stored this run, the
     * successor would count as rolled back, and lose its vote.
     */
    private boolean mayHaveSuccessor() {
        return !isCheckComplete && returnCheck.applies() && otherRegisteredDirectory() != null;
    }

    private @Nullable Registration otherRegisteredDirectory() {
        Registration registered = port.registeredDirectory();
        return registered == null || registered.current() == directoryId ? null : registered;
    }

    /** Checks a member's record of this node against the data directory. */
    public void onMessage(NodeId from, WitnessReply reply) {
        if (reply.position() != WitnessReply.POSITION_NOT_SUPPORTED) {
            membersTrackingPositions.add(from);
        }
        ProcessRun witnessedRun =
                new ProcessRun(
                        reply.runId(),
                        reply.checkpoint(),
                        Math.max(0, reply.position()),
                        reply.runOrder());
        if (witnessedRun.id() == runId) {
            membersStoringThisRun.add(from);
            if (!stage.isRolledBack() && membersStoringThisRun.containsAll(port.otherMembers())) {
                port.keepIncarnations();
            }
        } else if (respondedMembers.add(from)) {
            runOrder = Math.max(runOrder, witnessedRun.runOrder() + 1);
            returnCheck.onReply(from, witnessedRun, reply.purgedUpToMillis(), isCheckComplete);
            refuseIfNeeded();
            if (!isRefused && !historyAtStart.isConsistentWith(witnessedRun)) {
                lostRuns.add(witnessedRun);
                onRollbackDetected();
            }
            sendWitnessRequest(from);
        }
        updateStatus();
    }

    /** The evidence stays intact for the next start, because no loss is recorded any more. */
    private void refuseIfNeeded() {
        Refusal refusal = returnCheck.refusal(otherRegisteredDirectory());
        if (refusal != null && !isRefused) {
            isRefused = true;
            isQuarantined = true;
            port.onRefused(refusal);
        }
    }

    /**
     * Reports the data loss only once per run, because that also covers any further loss detected
     * later.
     */
    private void onRollbackDetected() {
        if (!stage.isRolledBack()) {
            stage = Stage.RECORDING_LOSS;
            port.onDataLossDetected(() -> {
                stage = Stage.LOSS_RECORDED;
                witness.save();
                respondedMembers.forEach(this::sendWitnessRequest);
                updateStatus();
            });
        } else if (stage == Stage.LOSS_RECORDED) {
            witness.save();
        }
    }

    private void updateStatus() {
        if (isRefused) {
            return;
        }
        long waitedNanos = environment.nanos() - startedNanos;
        List<NodeId> others = port.otherMembers();
        List<NodeId> pendingMembers = new ArrayList<>(others);
        pendingMembers.removeAll(respondedMembers);
        pendingMembers.removeAll(membersStoringThisRun);
        if (stage == Stage.COPIED && pendingMembers.stream().allMatch(port::isRemoved)) {
            trustCopiedDirectory();
            return;
        }
        awaitedMembers = stage == Stage.COPIED ? List.copyOf(pendingMembers) : List.of();
        if (waitedNanos >= DISCONNECTED_TIMEOUT_NANOS) {
            pendingMembers.removeAll(disconnectedMembers);
        }
        boolean wasWithheld = mayHaveSuccessor();
        boolean wasComplete = isCheckComplete;
        isCheckComplete |=
                stage != Stage.RECORDING_LOSS
                        && stage != Stage.COPIED
                        && (pendingMembers.isEmpty() || waitedNanos >= TIMEOUT_NANOS);
        if (wasWithheld && isCheckComplete) {
            respondedMembers.forEach(this::sendWitnessRequest);
        }
        isVerifiedByPeer =
                stage != Stage.RECORDING_LOSS && (!respondedMembers.isEmpty() || others.isEmpty());
        witnesses =
                mayAnnounceRun()
                        ? others.stream()
                                .filter(member ->
                                        membersTrackingPositions.contains(member)
                                                && !disconnectedMembers.contains(member))
                                .toList()
                        : List.of();
        updateQuarantine(!isCheckComplete && waitedNanos < TIMEOUT_NANOS);
        if (isCheckComplete && !wasComplete) {
            port.onCheckComplete();
        }
        // Without this time, the directory would pass for a new one.
        if (isConfirmed() && !returnCheck.applies() && currentAtSavedNanos == null) {
            currentAtSavedNanos = environment.nanos();
            witness.save();
        }
    }

    /** One member may know of the rollback, and only another one of the purge. */
    private void updateQuarantine(boolean awaitsReplies) {
        boolean wasQuarantined = isQuarantined;
        isQuarantined = awaitsReplies && returnCheck.isInDoubt();
        Set<NodeId> unchecked = new TreeSet<>(uncheckedMembers);
        boolean hasShrunk = unchecked.removeAll(respondedMembers);
        uncheckedMembers = Set.copyOf(unchecked);
        if (!isQuarantined && (wasQuarantined || hasShrunk)) {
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
        if (port.position() > checkpointPosition) {
            takeCheckpoint();
        } else if (isConfirmed()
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
                        new ProcessRun(runId, checkpoint, ProcessRun.RUNNING_POSITION, runOrder));
        if (isConfirmed()) {
            currentAtSavedNanos = environment.nanos();
            long currentAtMillis = port.currentAtMillis();
            if (currentAtMillis > 0) {
                history = history.withCurrentAt(currentAtMillis);
            } else if (history.currentAtMillis() == 0) {
                // A joining node has records too, but none from before its first start.
                long firstRunOrder = history.localRuns().getFirst().runOrder();
                long bornMillis = Math.min(firstRunOrder, environment.wallMillis());
                history = history.withCurrentAt(Math.max(1, bornMillis));
            }
        }
        return switch (stage) {
            case COPIED, RECORDING_LOSS -> history;
            case PRESUMED_CURRENT -> history.withFileIdentity(fileIdentity);
            case LOSS_RECORDED -> {
                for (ProcessRun lostRun : lostRuns) {
                    history = history.withLocalRun(lostRun);
                }
                lostRuns.clear();
                yield history.withMinCheckedOrder(runOrder).withFileIdentity(fileIdentity);
            }
        };
    }

    private void onSaved() {
        // Read first, because updating the status may begin the next save.
        long writtenCheckpoint = savingCheckpoint;
        if (!isRunSaved) {
            isRunSaved = true;
            respondedMembers.forEach(this::sendWitnessRequest);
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
        members.retainAll(respondedMembers);
        members.removeAll(disconnectedMembers);
        for (int i = 0; i < CHECKPOINT_FANOUT && !members.isEmpty(); i++) {
            sendWitnessRequest(members.remove(environment.random().nextInt(members.size())));
        }
    }
}
