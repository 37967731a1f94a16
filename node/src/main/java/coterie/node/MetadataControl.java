package coterie.node;

import coterie.cluster.membership.ClusterChanges;
import coterie.cluster.membership.RingController;
import coterie.cluster.membership.RingPort;
import coterie.cluster.membership.log.MetadataLog;
import coterie.cluster.membership.log.MetadataLogView;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.message.TransferStatus;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.settings.RingSettings;
import coterie.ring.NodeId;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** What changes a node's metadata and grants its ring lease. Thread-safe. */
sealed interface MetadataControl extends ClusterChanges {

    /** Starts to pass committed metadata to the listener. */
    void start(Consumer<ClusterMetadata> listener);

    /** Runs the task on the first shard's mailbox, unless the metadata is fixed. */
    void postToLog(Consumer<MetadataLog> task);

    /** Runs the task on the first shard's mailbox, unless the metadata is fixed. */
    void postToRing(Consumer<RingController> task);

    boolean mayServeStrict(long nowNanos);

    boolean hasLease(long nowNanos);

    @Nullable TransferStatus ringChangeProgress();

    long unreachableNanos(NodeId member);

    /** See {@link MetadataLog#unstorableMetadata}. */
    @Nullable ClusterMetadata unstorableMetadata();

    boolean hasStoppedLearning();

    /** The metadata log, as in every server. */
    record Replicated(Shard firstShard, MetadataLog log, RingController ring)
            implements MetadataControl {

        Replicated(Shards shards, MetadataLog log, RingPort group, RingSettings settings) {
            this(
                    shards.first(),
                    log,
                    new RingController(
                            shards.first().context().self(),
                            log,
                            group,
                            shards.first().context().environment(),
                            settings));
            shards.first().reporting().setCheckHandler(new MemberChecks(shards, log));
        }

        @Override
        public void start(Consumer<ClusterMetadata> listener) {
            log.addMetadataListener(listener);
            firstShard.post(log::start);
            firstShard.post(ring::start);
        }

        @Override
        public void postToLog(Consumer<MetadataLog> task) {
            firstShard.post(() -> task.accept(log));
        }

        @Override
        public void postToRing(Consumer<RingController> task) {
            firstShard.post(() -> task.accept(ring));
        }

        @Override
        public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
            firstShard.post(() -> ring.submit(command, timeoutNanos, listener));
        }

        @Override
        public void preview(Command command, Consumer<Command> listener) {
            firstShard.post(() -> listener.accept(ring.preview(command)));
        }

        @Override
        public void changeBucket(
                Command.OnBucket command,
                long timeoutNanos,
                BiConsumer<ProposalResult, Boolean> listener) {
            firstShard.post(() ->
                    new BucketChange(firstShard.context(), log, command, timeoutNanos)
                            .start(listener));
        }

        @Override
        public MetadataLogView metadataLog() {
            return log.view();
        }

        @Override
        public boolean mayUpgrade() {
            return log.mayUpgrade();
        }

        @Override
        public boolean runsLatestVersion(NodeId member) {
            return log.runsLatestVersion(member);
        }

        @Override
        public boolean mayServeStrict(long nowNanos) {
            return ring.mayServeStrict(nowNanos);
        }

        @Override
        public boolean hasLease(long nowNanos) {
            return ring.hasLease(nowNanos);
        }

        @Override
        public @Nullable TransferStatus ringChangeProgress() {
            return ring.ringChangeProgress();
        }

        @Override
        public long unreachableNanos(NodeId member) {
            return ring.unreachableNanos(member);
        }

        @Override
        public @Nullable ClusterMetadata unstorableMetadata() {
            return log.unstorableMetadata();
        }

        @Override
        public boolean hasStoppedLearning() {
            return log.hasStoppedLearning();
        }
    }

    /** For fixtures, which change the metadata only with {@code Node.adopt}, and need no lease. */
    record Fixed(Shard firstShard) implements MetadataControl {

        @Override
        public void start(Consumer<ClusterMetadata> listener) {}

        @Override
        public void postToLog(Consumer<MetadataLog> task) {}

        @Override
        public void postToRing(Consumer<RingController> task) {}

        @Override
        public void propose(Command command, long timeoutNanos, Consumer<ProposalResult> listener) {
            firstShard.post(() ->
                    listener.accept(
                            new ProposalResult.NotCommitted("this cluster's metadata is fixed")));
        }

        @Override
        public MetadataLogView metadataLog() {
            return MetadataLogView.EMPTY;
        }

        @Override
        public boolean mayServeStrict(long nowNanos) {
            return true;
        }

        @Override
        public boolean hasLease(long nowNanos) {
            return true;
        }

        @Override
        public @Nullable TransferStatus ringChangeProgress() {
            return null;
        }

        @Override
        public long unreachableNanos(NodeId member) {
            return 0;
        }

        @Override
        public @Nullable ClusterMetadata unstorableMetadata() {
            return null;
        }

        @Override
        public boolean hasStoppedLearning() {
            return false;
        }
    }
}
