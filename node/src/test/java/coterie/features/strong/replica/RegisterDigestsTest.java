package coterie.features.strong.replica;

import static coterie.features.strong.StrongScriptedCluster.key;
import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.Register;
import coterie.cluster.register.Register.VoteIntegrity;
import coterie.cluster.register.RegisterState;
import coterie.features.strong.RangeCluster;
import coterie.ring.Key;
import coterie.storage.merkle.TreeContribution;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Sweeps read only what the trees point them to, so the digests must show all that matters. */
class RegisterDigestsTest {
    private static final Key KEY = key("k");
    private static final Ballot BALLOT = new Ballot(1, 1, 1);
    private static final RegisterState VALUE = RangeCluster.state(1, "v");

    private static TreeContribution of(
            Key key, Ballot ballot, VoteIntegrity integrity, RegisterState state) {
        Register register = new Register(1, new Ballot(9, 9, 9), ballot, true, integrity, state);
        return RegisterDigests.of(key, new StoredRegister(1, register).encode());
    }

    private static TreeContribution of(Key key, Ballot ballot) {
        return of(key, ballot, VoteIntegrity.COMPLETE, VALUE);
    }

    @Test
    void keyAndEveryPartOfTheBallotChangeTheDigest() {
        assertThat(
                        Stream.of(
                                of(KEY, BALLOT),
                                of(key("other"), BALLOT),
                                of(KEY, new Ballot(2, 1, 1)),
                                of(KEY, new Ballot(1, 2, 1)),
                                of(KEY, new Ballot(1, 1, 2))))
                .allMatch(each -> each.replicaCount() == RegisterDigests.SETTLED)
                .map(TreeContribution::digest)
                .doesNotHaveDuplicates();
    }

    @Test
    void tombstonePromiseAndTransactionRecordAreUnsettled() {
        Key record = Key.of(Key.INTERNAL_BUCKET_PREFIX + "transactions", KEY.bytes());

        assertThat(
                        Stream.of(
                                of(
                                        KEY,
                                        BALLOT,
                                        VoteIntegrity.COMPLETE,
                                        RangeCluster.state(1, null)),
                                of(KEY, Ballot.NONE),
                                of(record, BALLOT)))
                .allMatch(each -> each.replicaCount() == RegisterDigests.UNSETTLED);
    }

    @Test
    void registerThatLostItsVoteOrCannotBeDecodedCountsAsCorrupt() {
        assertThat(
                        Stream.of(
                                of(KEY, BALLOT, VoteIntegrity.CORRUPT, VALUE),
                                RegisterDigests.of(KEY, new byte[Long.BYTES])))
                .containsOnly(TreeContribution.ofCorrupt(KEY));
    }
}
