package coterie.storage.update;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.row.StoredRecord;

/**
 * The precondition of a conditional update: a key must still have the version that was read
 * earlier.
 *
 * @param digest the digest of that version
 */
public record ExpectedVersion(Key key, VersionDigest digest) {

    public static ExpectedVersion of(Key key, StoredRecord record) {
        return new ExpectedVersion(key, digestOf(key, record));
    }

    private static VersionDigest digestOf(Key key, StoredRecord record) {
        return VersionDigest.of(key, record.siblings(), record.replicaCount());
    }

    boolean matches(StoredRecord record) {
        return digestOf(key, record).equals(digest);
    }
}
