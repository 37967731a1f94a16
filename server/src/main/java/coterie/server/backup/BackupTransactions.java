package coterie.server.backup;

import coterie.cluster.register.Intent;
import coterie.cluster.register.RegisterState;
import coterie.cluster.register.Version;
import coterie.features.strong.transaction.TransactionRecordDecoder;
import coterie.ring.Key;
import coterie.server.backup.BackupQuorums.Choice;
import coterie.storage.version.Content;
import java.util.HashSet;
import java.util.Set;

/** Decides the intents in backups. It remembers nothing about transactions that had finished. */
final class BackupTransactions {

    private final BackupQuorums quorums;
    private final Set<Version> committedAttempts = new HashSet<>();

    /** The records with too many corrupt copies, in partitions that have enough replicas. */
    private final Set<Key> corruptRecords = new HashSet<>();

    BackupTransactions(BackupQuorums quorums) {
        this.quorums = quorums;
    }

    void addRecord(Key key, Choice choice) {
        RegisterState state = choice.state();
        Content record = state == null ? null : state.content();
        Version attempt = record == null ? null : TransactionRecordDecoder.committedAttempt(record);
        if (attempt != null) {
            committedAttempts.add(attempt);
        }
        if (!choice.isConfirmed() && quorums.isPartitionConfirmed(key)) {
            corruptRecords.add(key);
        }
    }

    /**
     * Applies or drops the key's intent, once all records have been added. The result is confirmed
     * only if the transaction's record is.
     */
    Choice resolve(Choice choice) {
        RegisterState state = choice.state();
        Intent intent = state == null ? null : state.intent();
        if (state == null || intent == null || intent.newValue() == null) {
            return choice;
        }
        Key record = TransactionRecordDecoder.recordOf(intent);
        boolean isDecided =
                quorums.isPartitionConfirmed(record) && !corruptRecords.contains(record);
        return new Choice(
                state.withIntentResolved(committedAttempts.contains(intent.attempt())),
                isDecided ? choice.defect() : BackupDefect.TOO_FEW_REPLICAS);
    }
}
