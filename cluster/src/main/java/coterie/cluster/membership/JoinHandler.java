package coterie.cluster.membership;

import coterie.cluster.membership.JoinResponse.Reason;
import coterie.cluster.membership.JoinResponse.Rejected;
import coterie.cluster.membership.log.ProposalResult;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.ClusterVersion;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.migration.StoredMetadata;
import coterie.cluster.status.Health;
import coterie.consensus.Snapshot;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles join requests on an existing member, by adding the new node through the metadata log.
 *
 * <p>A joining node is identified only by the id and address in its request. If these match an
 * existing member, it gets the same response as a new node: it may have crashed between the commit
 * and the response, or lost its disk. A join request can therefore be repeated, to any member. A
 * member that is unreachable may also return at a new address.
 *
 * <p>Thread-safe.
 */
public final class JoinHandler {

    /** The timeout for committing a join to the metadata log. */
    public static final long TIMEOUT_NANOS = 15_000_000_000L;

    private final ClusterId cluster;
    private final ClusterView view;
    private final ClusterChanges changes;
    private final SnapshotSource snapshotSource;

    /** Supplies the committed metadata log, as far as this node has learned it. */
    @FunctionalInterface
    public interface SnapshotSource {

        /**
         * Requests a snapshot of the metadata log.
         *
         * @param listener receives the current snapshot, on a shard's mailbox
         */
        void readSnapshot(Consumer<Snapshot> listener);
    }

    /**
     * @param cluster the id of this node's cluster
     */
    public JoinHandler(
            ClusterId cluster,
            ClusterView view,
            ClusterChanges changes,
            SnapshotSource snapshotSource) {
        this.cluster = cluster;
        this.view = view;
        this.changes = changes;
        this.snapshotSource = snapshotSource;
    }

    /**
     * Handles an encoded join request.
     *
     * @param requestBytes unvalidated bytes that should hold a {@link JoinRequest}
     * @param onResponse called once, either immediately or later
     */
    public void handle(byte[] requestBytes, Consumer<JoinResponse> onResponse) {
        JoinRequest request;
        try {
            request = JoinCodec.decodeRequest(requestBytes);
        } catch (MalformedException e) {
            onResponse.accept(
                    new Rejected(
                            Reason.MALFORMED, "the join request is invalid: " + e.getMessage()));
            return;
        }
        handle(request, onResponse);
    }

    private void handle(JoinRequest request, Consumer<JoinResponse> onResponse) {
        ClusterMetadata metadata = view.metadata();
        Rejected rejection = validate(request, metadata);
        if (rejection != null) {
            onResponse.accept(rejection);
        } else if (isRegistered(request, metadata)) {
            respondWithSnapshot(request, onResponse);
        } else {
            NodeId id = request.member().id();
            // A move needs the voters too, or a minority could hand out the id of a running member.
            Command command =
                    metadata.membership().states().containsKey(id)
                            ? new Command.Relocate(id, request.address())
                            : commandToAdd(ringChangeFor(request), request.address(), metadata);
            changes.propose(
                    command,
                    TIMEOUT_NANOS,
                    result -> onProposalResult(request, result, onResponse));
        }
    }

    /** The node does not run yet, so its change is postponed if all members support that. */
    public static Command commandToAdd(
            RingChange change, MemberAddress address, ClusterMetadata metadata) {
        Command.Begin begin = new Command.Begin(change, address);
        return metadata.supports(ClusterVersion.V0_11) ? new Command.Postpone(begin) : begin;
    }

    private static boolean isRegistered(JoinRequest request, ClusterMetadata metadata) {
        MemberAddress registered = metadata.addresses().get(request.member().id());
        return registered != null && request.hasSamePeerAddress(registered);
    }

    /** An unreachable member is treated as dead, so that its replacement does not wait for it. */
    private RingChange ringChangeFor(JoinRequest request) {
        NodeId replaced = request.replaces();
        return replaced == null
                ? new RingChange.Join(request.member())
                : new RingChange.Replace(replaced, request.member(), !view.isReachable(replaced));
    }

    private void onProposalResult(
            JoinRequest request, ProposalResult result, Consumer<JoinResponse> onResponse) {
        switch (result) {
            case ProposalResult.Committed _ -> respondWithSnapshot(request, onResponse);
            case ProposalResult.Rejected rejected ->
                    onRejected(request, rejected.rejection(), onResponse);
            case ProposalResult.NotCommitted notCommitted ->
                    onResponse.accept(new Rejected(Reason.NOT_COMMITTED, notCommitted.reason()));
            case ProposalResult.Unknown _ ->
                    onResponse.accept(
                            new Rejected(
                                    Reason.NOT_COMMITTED,
                                    "a majority of the voters "
                                            + changes.metadataLog().voters()
                                            + " did not agree in time"));
        }
    }

    /**
     * Validates the request again, because the current metadata shows why the command was rejected.
     */
    private void onRejected(
            JoinRequest request,
            RingChangeResult.Rejected cause,
            Consumer<JoinResponse> onResponse) {
        ClusterMetadata metadata = view.metadata();
        Rejected rejection = validate(request, metadata);
        if (rejection != null) {
            onResponse.accept(rejection);
        } else if (isRegistered(request, metadata)) {
            respondWithSnapshot(request, onResponse);
        } else {
            onResponse.accept(new Rejected(Reason.REJECTED, cause.detail()));
        }
    }

    /**
     * Returns the reason why the node cannot join, or null if it can join or is already a member.
     */
    private @Nullable Rejected validate(JoinRequest request, ClusterMetadata metadata) {
        NodeId id = request.member().id();
        if (!metadata.membership().states().containsKey(view.self())) {
            return new Rejected(
                    Reason.OTHER,
                    view.self() + " is no longer a member; join through another node");
        }
        int format = metadata.upgradedTo(ClusterVersion.PREVIOUS).version().metadataFormat();
        if (request.newestMetadataFormat() < format) {
            return new Rejected(
                    Reason.OTHER_FORMAT,
                    id
                            + " supports cluster metadata up to format "
                            + request.newestMetadataFormat()
                            + ", but the cluster needs format "
                            + format
                            + "; upgrade the node");
        }
        if (!request.formats().equals(JoinCodec.formats())) {
            return new Rejected(
                    Reason.OTHER_FORMAT,
                    id
                            + " reads "
                            + request.formats()
                            + ", and "
                            + view.self()
                            + " reads "
                            + JoinCodec.formats());
        }
        if (request.cluster() != null && !request.cluster().equals(cluster)) {
            return new Rejected(
                    Reason.OTHER_CLUSTER,
                    "the data directory of "
                            + id
                            + " belongs to the cluster "
                            + request.cluster()
                            + ", but "
                            + view.self()
                            + " belongs to the cluster "
                            + cluster);
        }
        return checkId(request, metadata);
    }

    private @Nullable Rejected checkId(JoinRequest request, ClusterMetadata metadata) {
        NodeId id = request.member().id();
        MemberState state = metadata.membership().states().get(id);
        MemberAddress registeredAddress = metadata.addresses().get(id);
        if (metadata.membership().formerMembers().contains(id) || state == MemberState.REMOVED) {
            return new Rejected(
                    Reason.ID_USED_BEFORE, id + " was a member before; ids cannot be reused");
        }
        DirectoryId directory = request.directory();
        if (directory != null && metadata.directories().isReplaced(id, directory)) {
            return new Rejected(
                    Reason.REPLACED_DIRECTORY,
                    "another data directory has taken the place of this one as " + id);
        }
        Rejected wrongRegion = checkRegion(request, metadata);
        if (wrongRegion != null) {
            return wrongRegion;
        }
        if (isRegistered(request, metadata)) {
            return null;
        }
        if (state != null) {
            return !id.equals(view.self()) && !view.isReachable(id)
                    ? checkMove(request, metadata)
                    : new Rejected(
                            Reason.ID_IN_USE,
                            id
                                    + " is already a member, at "
                                    + (registeredAddress == null
                                            ? "an unknown address"
                                            : registeredAddress.peer())
                                    + ", and is running; choose another id. If this node replaces it, stop the"
                                    + " old process; if that has just stopped, try again");
        }
        Rejected addressConflict = checkAddressIsFree(request, metadata);
        Rejected conflict =
                addressConflict != null
                        ? addressConflict
                        : checkNoChangeInProgress(request, metadata);
        return conflict != null ? conflict : checkDisks(request, metadata);
    }

    /**
     * The join could not finish without the sick member. Even adding the standby would begin an
     * epoch that the member cannot store, and it would stop serving its clients.
     */
    private @Nullable Rejected checkDisks(JoinRequest request, ClusterMetadata metadata) {
        if (!request.member().canOwnPartitions()) {
            return null;
        }
        for (Member member : metadata.membership().ring().members()) {
            Health health = view.healthOf(member.id());
            if (member.canOwnPartitions()
                    && view.isReachable(member.id())
                    && health.isDiskUnusable()) {
                return new Rejected(
                        Reason.NOT_COMMITTED,
                        "the join waits for %s, whose disk %s; repair it, or stop it and then replace or remove it"
                                .formatted(
                                        member.id(),
                                        health == Health.DISK_HUNG ? "hangs" : "has failed"));
            }
        }
        return null;
    }

    /**
     * An empty directory at a new address may belong to a new node with a mistyped id. A node with
     * the member's address or directory is not checked, because its settings may predate a change
     * of the member's zone or weight.
     */
    private static @Nullable Rejected checkMove(JoinRequest request, ClusterMetadata metadata) {
        Member joining = request.member();
        Member existing = metadata.membership().member(joining.id());
        if (existing != null && request.cluster() == null) {
            if (!joining.canOwnPartitions() && existing.canOwnPartitions()) {
                return contradiction(joining.id(), "is not a standby", "--standby");
            }
            if (!joining.zone().equals(Member.DEFAULT_ZONE)
                    && !joining.zone().equals(existing.zone())) {
                return contradiction(
                        joining.id(),
                        "is in the zone " + existing.zone(),
                        "--zone " + joining.zone());
            }
        }
        return checkAddressIsFree(request, metadata);
    }

    private static Rejected contradiction(NodeId id, String fact, String option) {
        return new Rejected(
                Reason.ID_IN_USE,
                ("%1$s is already a member, and %2$s. A new node needs another id. If this node"
                                + " replaces the lost disk of %1$s, start it without the setting %3$s")
                        .formatted(id, fact, option));
    }

    private static @Nullable Rejected checkRegion(JoinRequest request, ClusterMetadata metadata) {
        Member joining = request.member();
        Member existing = metadata.membership().member(joining.id());
        if (existing != null) {
            return !request.namesRegion() || existing.region().equals(joining.region())
                    ? null
                    : new Rejected(
                            Reason.REJECTED,
                            "%s is a member of the region %s, and cannot move to %s"
                                    .formatted(joining.id(), existing.region(), joining.region()));
        }
        Set<String> regions = metadata.membership().membersByRegion().keySet();
        if (!request.namesRegion() && !regions.equals(Set.of(Member.HOME_REGION))) {
            return new Rejected(
                    Reason.REJECTED,
                    "%s needs --region, because the cluster has the regions %s"
                            .formatted(joining.id(), regions));
        }
        return null;
    }

    private static @Nullable Rejected checkAddressIsFree(
            JoinRequest request, ClusterMetadata metadata) {
        for (Map.Entry<NodeId, MemberAddress> member : metadata.addresses().entrySet()) {
            if (request.hasSamePeerAddress(member.getValue())) {
                return new Rejected(
                        Reason.ADDRESS_IN_USE,
                        member.getKey() + " already has the address " + member.getValue().peer());
            }
        }
        return null;
    }

    /** A dead member may be replaced while another change is postponed because of it. */
    private @Nullable Rejected checkNoChangeInProgress(
            JoinRequest request, ClusterMetadata metadata) {
        PendingRingChange change =
                ringChangeFor(request).treatsDepartingAsDead()
                        ? metadata.membership().pendingChange()
                        : metadata.membership().currentOrNextChange();
        return change == null
                ? null
                : new Rejected(
                        Reason.CHANGE_IN_PROGRESS,
                        "another ring change is in progress: " + change.change());
    }

    /** Sends the log's snapshot to the new member, unless its join has been cancelled meanwhile. */
    private void respondWithSnapshot(JoinRequest request, Consumer<JoinResponse> onResponse) {
        snapshotSource.readSnapshot(snapshot -> {
            NodeId id = request.member().id();
            onResponse.accept(
                    isMember(id, snapshot)
                            ? new JoinResponse.Joined(cluster, snapshot)
                            : new Rejected(
                                    Reason.ID_USED_BEFORE,
                                    id
                                            + " became a member, but the change was cancelled; ids cannot be reused"));
        });
    }

    private static boolean isMember(NodeId id, Snapshot snapshot) {
        try {
            byte[] state = snapshot.state().toArray();
            return StoredMetadata.decode(state).membership().states().containsKey(id);
        } catch (MalformedException e) {
            throw new IllegalStateException("cannot decode this node's own metadata snapshot", e);
        }
    }
}
