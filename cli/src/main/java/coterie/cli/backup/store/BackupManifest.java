package coterie.cli.backup.store;

import com.fasterxml.jackson.annotation.JsonValue;
import coterie.cli.transfer.TableDefinition;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.SortedMap;
import tools.jackson.databind.JsonNode;

/**
 * The contents of {@code backup.json}, which is stored last and thereby completes a backup. The
 * component names are its fields. {@link ManifestJson} adds a checksum.
 *
 * @param id the random id of the backup, which is also the directory of its files
 * @param cluster the id of the cluster that was backed up
 * @param takenAt the time of the snapshot by the nodes' clocks, in ISO 8601
 * @param missingMembers the members that did not take part
 * @param buckets the properties of the buckets that have their own, as in {@code export.json}
 * @param tables the DynamoDB tables, by name
 * @param gaps descriptions of the data that the backup may lack; empty if it is complete
 * @param strictByDefault whether a sloppy quorum among the buckets was a choice
 */
public record BackupManifest(
        int format,
        String id,
        String cluster,
        String takenAt,
        List<String> missingMembers,
        SortedMap<String, JsonNode> buckets,
        SortedMap<String, TableDefinition> tables,
        List<StoredFile> files,
        Safeguards safeguards,
        List<String> gaps,
        boolean strictByDefault) {

    public static final String NAME = "backup.json";
    public static final int FORMAT = 2;

    /**
     * What protects the data from callers without a role, and from former holders of locks.
     *
     * @param rootToken whether the backup was taken with a root token
     */
    public record Safeguards(List<Token> tokens, long fencingFloor, boolean rootToken) {

        public static Safeguards of(ClusterMetadata metadata, boolean rootToken) {
            return new Safeguards(
                    metadata.credentials().values().stream().map(Token::of).toList(),
                    metadata.strong().fencingFloor(),
                    rootToken);
        }
    }

    /** A credential, with only the hash of its secret. */
    public record Token(String name, String hash, List<String> roles) {
        static Token of(Credential credential) {
            return new Token(
                    credential.name(),
                    credential.hash(),
                    credential.grants().stream().map(Grant::toString).toList());
        }
    }

    /**
     * Reads the manifest of a complete backup.
     *
     * @throws IOException naming the file, if it is missing, corrupt, or of a newer format
     */
    public static BackupManifest read(BackupStore store) throws IOException {
        return ManifestJson.read(store);
    }

    /** Returns the contents of {@link #NAME}. */
    public byte[] toJson() {
        return ManifestJson.write(this);
    }

    /**
     * One gzipped file of JSON lines. It may consist of several gzip members.
     *
     * @param name the file's name in the {@link BackupStore}
     * @param source the bucket or table that the lines belong to
     * @param bytes the length of the gzipped file
     * @param sha256 the digest of the gzipped file, in lower-case hexadecimal
     */
    public record StoredFile(
            String name, Kind kind, String source, long bytes, long lines, String sha256) {}

    /** What a file's lines are. */
    public enum Kind {
        /** Ordinary keys, as {@code export} prints them. */
        ORDINARY,
        /** Strong keys, as {@code export --strong} prints them. */
        STRONG,
        /** The items of a table, as {@code import --table} reads them. */
        TABLE;

        @JsonValue
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }
}
