package coterie.storage.row;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.PackedEntries;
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
     * Whether the record has no live value. Such records are stored even when the disk is nearly
     * full.
     */
    public boolean hasOnlyDeletes() {
        return siblings.isAbsent();
    }

    /**
     * Returns a digest that is equal for equal records. It includes a checksum of the values, so
     * that a read detects replicas with different values under the same dot.
     */
    public VersionDigest digest(Key key) {
        return VersionDigest.of(key, siblings, replicaCount).plus(digestOfValues());
    }

    private VersionDigest digestOfValues() {
        if (siblings.values().size() == 1
                && siblings.values().getFirst().value() instanceof Content content
                && content.isCompressed()) {
            // A compressed value's header has its CRC-32C, so this gives the same result as the
            // loop below without decompressing the value.
            return new VersionDigest(
                    31 * siblings.values().getFirst().writtenAtMillis()
                            + content.contentType().hashCode(),
                    Integer.toUnsignedLong(content.checksum()));
        }
        if (siblings.values() instanceof PackedEntries packed) {
            PackedEntries.ValueChecksum checksum = packed.valueChecksum();
            return new VersionDigest(checksum.metadataHash(), checksum.crc());
        }
        CRC32C valueChecksum = new CRC32C();
        long metadataHash = 0;
        for (Sibling sibling : siblings.values()) {
            metadataHash = 31 * metadataHash + sibling.writtenAtMillis();
            if (sibling.value() instanceof Content content) {
                valueChecksum.update(content.bytes());
                metadataHash = 31 * metadataHash + content.contentType().hashCode();
            }
        }
        return new VersionDigest(metadataHash, valueChecksum.getValue());
    }
}
