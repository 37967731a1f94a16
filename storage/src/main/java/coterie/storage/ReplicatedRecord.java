package coterie.storage;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.zip.CRC32C;

/**
 * The part of a {@link StoredRecord} that replicas exchange, without the replica-local fields.
 *
 * @param siblings the key's siblings, or {@link Siblings#NONE} if there is no record
 * @param replicaCount the largest N that any write of the key requested, or 0 if there is no record
 */
public record ReplicatedRecord(Siblings siblings, int replicaCount) {

    /**
     * Whether it says of nothing but deletes, which are stored even where a disk is nearly full.
     */
    boolean hasOnlyDeletes() {
        return siblings.isAbsent();
    }

    /**
     * Equal for equal records of the key. Values enter by a checksum, so that a read still finds
     * two under one dot.
     */
    public VersionDigest digest(Key key) {
        CRC32C valueChecksum = new CRC32C();
        long metadataHash = 0;
        for (Sibling sibling : siblings.values()) {
            metadataHash = 31 * metadataHash + sibling.writtenAtMillis();
            if (sibling.value() instanceof Content content) {
                valueChecksum.update(content.bytes());
                metadataHash = 31 * metadataHash + content.contentType().hashCode();
            }
        }
        return VersionDigest.of(key, siblings, replicaCount)
                .plus(new VersionDigest(metadataHash, valueChecksum.getValue()));
    }
}
