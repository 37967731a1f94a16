package coterie.features.strong.replica;

import coterie.cluster.register.Ballot;
import coterie.cluster.register.RegisterCodec;
import coterie.features.strong.transaction.TransactionCleanup;
import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.merkle.TreeContribution;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.RegisterDigester;

/**
 * What a register adds to the Merkle trees: a digest of its key and the ballot of its state.
 *
 * <p>The trees keep records apart by replica count. Registers use that number as a class instead,
 * so that a sweep can find the few that need its care without reading the others.
 */
public final class RegisterDigests {

    /** As a lower bound, it selects all registers. */
    public static final int SETTLED = 1;

    /** A tombstone, a mere promise, a part of a transaction, or a corrupt register. */
    public static final int UNSETTLED = 2;

    /** The algorithm must never change, because digests are stored and sent between nodes. */
    public static final RegisterDigester DIGESTER = new RegisterDigester(1, RegisterDigests::of);

    private RegisterDigests() {}

    static TreeContribution of(Key key, byte[] content) {
        try {
            Input in = new Input(content);
            in.skip(Long.BYTES);
            RegisterCodec.Summary summary = RegisterCodec.decodeSummary(in);
            if (summary.isCorrupt()) {
                return TreeContribution.ofCorrupt(key);
            }
            Ballot ballot = summary.ballot();
            boolean isUnsettled =
                    summary.isTombstone()
                            || summary.hasIntent()
                            || ballot.equals(Ballot.NONE)
                            || TransactionCleanup.isRecord(key);
            return new TreeContribution(
                    isUnsettled ? UNSETTLED : SETTLED,
                    VersionDigest.ofNumbers(key, ballot.epoch(), ballot.round(), ballot.runId()));
        } catch (MalformedException _) {
            return TreeContribution.ofCorrupt(key);
        }
    }
}
