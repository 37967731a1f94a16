package coterie.features.strong.replica;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.PartitionState;
import coterie.cluster.register.Register;
import coterie.storage.row.RegisterRow;
import coterie.storage.row.RegisterTombstones;
import coterie.storage.row.Stamp;
import org.jspecify.annotations.Nullable;

/**
 * Admits a register to a run of deleted keys if this replica voted for a state without a value or
 * an intent. Equal runs from a quorum then prove that Paxos chose each delete.
 */
public enum VotedTombstones implements RegisterTombstones {
    INSTANCE;

    @Override
    public long generation(RegisterRow partitionRow) {
        StoredPartition stored = StoredPartition.decode(partitionRow);
        PartitionState state = stored == null ? null : stored.state();
        return state == null ? -1 : state.sinceEpoch();
    }

    @Override
    public @Nullable Stamp stampIfDeleted(long sinceEpoch, RegisterRow.Present row) {
        StoredRegister stored = StoredRegister.decodeIfWithoutValue(row);
        if (stored == null) {
            return null;
        }
        Register register = stored.register();
        if (register.sinceEpoch() != sinceEpoch) {
            return Stamp.NONE;
        }
        if (register.voteIntegrity() != Register.VoteIntegrity.COMPLETE
                || register.state().intent() != null) {
            return null;
        }
        if (register.ballot().equals(Ballot.NONE)) {
            return Stamp.NONE;
        }
        return register.voted() ? StoredRegister.stampOf(register.ballot()) : null;
    }

    @Override
    public long uncompressedBytes(RegisterRow row) {
        return row instanceof RegisterRow.Present present
                ? StoredRegister.uncompressedBytes(present)
                : 0;
    }
}
