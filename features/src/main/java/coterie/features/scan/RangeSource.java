package coterie.features.scan;

import coterie.cluster.api.Failure;
import coterie.cluster.api.QuorumReceipt;
import coterie.cluster.api.RangeOutcome;
import coterie.cluster.bucket.QuorumSpec;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The rules of a range read that differ between ordinary and strong keys. */
public interface RangeSource {

    boolean isStrong();

    /** Whether the coordinator must hold a ring lease when it responds. */
    boolean needsLease();

    /** Whether a page that lacks an expected quorum fails instead of being partial. */
    default boolean mustBeComplete() {
        return false;
    }

    /** How many replicas of each list must respond. */
    QuorumSpec quorum();

    /** Another N whose primaries are read too if they respond, or 0 for none. */
    default int otherN() {
        return 0;
    }

    /** Returns a source whose reads of single keys also need a majority for {@link #otherN}. */
    default RangeSource requiringOtherN() {
        return this;
    }

    /** The preference lists that a read of one key would use now. */
    List<PreferenceList> preferenceLists(PartitionId partition);

    /** Whether keys on which a quorum agrees can be returned without individual reads. */
    boolean isAgreementSufficient(PartitionId partition);

    /**
     * Returns the result for a key on which a quorum agrees, or null if the key must still be read
     * individually.
     */
    RangeOutcome.@Nullable Entry resolveUnanimous(Key key, RangeRow row, QuorumReceipt receipt);

    /** Reads one key. Either listener may be called before this returns. */
    void read(
            Key key,
            long timeoutNanos,
            Consumer<RangeOutcome.Entry> onEntry,
            Consumer<Failure> onFailure);
}
