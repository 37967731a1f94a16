package coterie.replication.membership;

import coterie.consensus.Snapshot;
import coterie.replication.membership.JoinResponse.Reason;
import coterie.replication.membership.JoinResponse.Refused;
import coterie.replication.membership.metadata.ClusterMetadata;
import coterie.replication.membership.metadata.Command;
import coterie.replication.membership.metadata.MemberAddress;
import coterie.replication.membership.metadata.MetadataCodec;
import coterie.ring.ClusterId;
import coterie.ring.MemberState;
import coterie.ring.NodeId;
import coterie.ring.PendingRingChange;
import coterie.ring.RingChange;
import coterie.ring.RingChangeResult;
import coterie.storage.binary.MalformedException;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Handles join requests on an existing member, by adding the new node through the metadata log.
 *
 * <p>Only the node's own claims about itself are known. A node that is already a member with the
 * same id and address gets the same response as a new one: it may have crashed between the commit
 * and the response, or lost its disk. A join request can therefore be repeated, to any member.
 *
 * <p>Thread-safe.
 */
public final class JoinHandler {

    /** How long a member tries to have it agreed on. */
    public static final long TIMEOUT_NANOS = 15_000_000_000L;

    private final ClusterId cluster;
    private final ClusterView view;
    private final ClusterChanges changes;
    private final Log log;

    /** Supplies the committed metadata log, as far as this node has learned it. */
    @FunctionalInterface
    public interface Log {

        /**
         * Tells it.
         *
         * @param listener hears of it, on the mailbox of a shard
         */
        void present(Consumer<Snapshot> listener);
    }

    /**
     * @param cluster the one of which this node is a member
     * @param view how this node sees it
     * @param changes by which this node changes it
     */
    public JoinHandler(ClusterId cluster, ClusterView view, ClusterChanges changes, Log log) {
        this.cluster = cluster;
        this.view = view;
        this.changes = changes;
        this.log = log;
    }

    /**
     * Somebody asks something.
     *
     * @param query the bytes of a {@link JoinRequest}, or any others
     * @param answer takes the answer, once, now or later
     */
    public void asked(byte[] query, Consumer<JoinResponse> answer) {
        JoinRequest request;
        try {
            request = JoinCodec.decodeRequest(query);
        } catch (MalformedException e) {
            answer.accept(
                    new Refused(
                            Reason.MALFORMED, "the join request is invalid: " + e.getMessage()));
            return;
        }
        asked(request, answer);
    }

    private void asked(JoinRequest request, Consumer<JoinResponse> answer) {
        ClusterMetadata agreed = view.agreed();
        Refused rejection = objection(request, agreed);
        if (rejection != null) {
            answer.accept(rejection);
        } else if (agreed.membership().states().containsKey(request.member().id())) {
            welcome(request, answer);
        } else {
            Command begin = new Command.Begin(change(request), request.address());
            changes.propose(begin, TIMEOUT_NANOS, decision -> decided(request, decision, answer));
        }
    }

    /** A member that this node cannot reach is given up: whoever replaces it waits for nothing. */
    private RingChange change(JoinRequest request) {
        NodeId replaced = request.replaces();
        return replaced == null
                ? new RingChange.Join(request.member())
                : new RingChange.Replace(replaced, request.member(), !view.isReachable(replaced));
    }

    private void decided(
            JoinRequest request, ProposalResult decision, Consumer<JoinResponse> answer) {
        switch (decision) {
            case ProposalResult.Agreed _ -> welcome(request, answer);
            case ProposalResult.Rejected rejected -> rejected(request, rejected.verdict(), answer);
            case ProposalResult.NotAgreed notAgreed ->
                    answer.accept(new Refused(Reason.NOT_AGREED, notAgreed.why()));
            case ProposalResult.Unknown _ ->
                    answer.accept(
                            new Refused(
                                    Reason.NOT_AGREED,
                                    "a majority of the voters "
                                            + changes.metadataLog().voters()
                                            + " did not agree in time"));
        }
    }

    /** What stood in the way stands in the state that is agreed on now. */
    private void rejected(
            JoinRequest request, RingChangeResult.Rejected verdict, Consumer<JoinResponse> answer) {
        ClusterMetadata agreed = view.agreed();
        Refused rejection = objection(request, agreed);
        if (rejection != null) {
            answer.accept(rejection);
        } else if (agreed.membership().states().containsKey(request.member().id())) {
            welcome(request, answer);
        } else {
            answer.accept(new Refused(Reason.REJECTED, verdict.detail()));
        }
    }

    /** Why the node cannot be a member by what is agreed on, or null where it can be, or is one. */
    private @Nullable Refused objection(JoinRequest request, ClusterMetadata agreed) {
        NodeId id = request.member().id();
        if (!agreed.membership().states().containsKey(view.self())) {
            return new Refused(
                    Reason.OTHER,
                    view.self() + " is no longer a member; join through another node");
        }
        if (request.newestState() < MetadataCodec.formatOf(agreed)) {
            return new Refused(
                    Reason.OTHER_FORMAT,
                    id
                            + " supports cluster metadata up to format "
                            + request.newestState()
                            + ", but the cluster uses format "
                            + MetadataCodec.formatOf(agreed)
                            + "; upgrade the node");
        }
        if (!request.formats().equals(JoinCodec.formats())) {
            return new Refused(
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
            return new Refused(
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
        MemberState state = agreed.membership().states().get(id);
        MemberAddress known = agreed.addresses().get(id);
        if (agreed.membership().former().contains(id) || state == MemberState.REMOVED) {
            return new Refused(
                    Reason.ID_USED_BEFORE, id + " was a member before; ids cannot be reused");
        }
        if (state != null) {
            return known != null && request.isFrom(known)
                    ? null
                    : new Refused(
                            Reason.ID_IN_USE,
                            id
                                    + " is already a member, at "
                                    + (known == null ? "an unknown address" : known.peer())
                                    + "; choose another id");
        }
        Refused taken = addressTaken(request, agreed);
        return taken != null ? taken : changeInProgress(agreed);
    }

    private static @Nullable Refused addressTaken(JoinRequest request, ClusterMetadata agreed) {
        for (Map.Entry<NodeId, MemberAddress> member : agreed.addresses().entrySet()) {
            if (request.isFrom(member.getValue())) {
                return new Refused(
                        Reason.ADDRESS_IN_USE,
                        member.getKey() + " already has the address " + member.getValue().peer());
            }
        }
        return null;
    }

    private static @Nullable Refused changeInProgress(ClusterMetadata agreed) {
        PendingRingChange change = agreed.membership().undertaking();
        return change == null
                ? null
                : new Refused(
                        Reason.CHANGE_UNDER_WAY,
                        "another ring change is in progress: " + change.change());
    }

    /** Tells it all that is agreed on, unless it has been undone meanwhile. */
    private void welcome(JoinRequest request, Consumer<JoinResponse> answer) {
        log.present(present -> {
            NodeId id = request.member().id();
            answer.accept(
                    isMember(id, present)
                            ? new JoinResponse.Joined(cluster, present)
                            : new Refused(
                                    Reason.ID_USED_BEFORE,
                                    id
                                            + " became a member, but the change was cancelled; ids cannot be reused"));
        });
    }

    private static boolean isMember(NodeId id, Snapshot present) {
        try {
            byte[] state = present.state().toArray();
            return MetadataCodec.decodeState(state).membership().states().containsKey(id);
        } catch (MalformedException e) {
            throw new IllegalStateException("a state that this node made itself", e);
        }
    }
}
