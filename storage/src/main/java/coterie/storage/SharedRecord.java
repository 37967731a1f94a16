package coterie.storage;

import coterie.ring.Key;
import coterie.storage.merkle.VersionDigest;
import coterie.storage.version.Content;
import coterie.storage.version.Sibling;
import coterie.storage.version.Siblings;
import java.util.zip.CRC32C;

/**
 * What replicas tell each other of a key, wherever it travels: the part of a {@link StoredRecord}
 * that is the same for all.
 *
 * @param siblings the object itself; {@link Siblings#NONE} where there is no record
 * @param copies the largest N that a write of the key asked for; 0 where there is no record
 */
public record SharedRecord(Siblings siblings, int copies) {

    /**
     * Whether it says of nothing but deletes, which are stored even where a disk is nearly full.
     */
    boolean isOfDeletesAlone() {
        return siblings.isAbsent();
    }

    /**
     * Equal for equal records of the key. Values enter by a checksum, so that a read still finds
     * two under one dot.
     */
    public VersionDigest digest(Key key) {
        CRC32C values = new CRC32C();
        long rest = 0;
        for (Sibling sibling : siblings.values()) {
            rest = 31 * rest + sibling.writtenAtMillis();
            if (sibling.value() instanceof Content content) {
                values.update(content.bytes());
                rest = 31 * rest + content.contentType().hashCode();
            }
        }
        return VersionDigest.of(key, siblings, copies)
                .plus(new VersionDigest(rest, values.getValue()));
    }
}
