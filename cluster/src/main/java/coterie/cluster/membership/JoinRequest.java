package coterie.cluster.membership;

import coterie.cluster.metadata.DirectoryId;
import coterie.cluster.metadata.MemberAddress;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A node's request to join the cluster.
 *
 * @param member the joining node; with a weight of 0 it becomes a standby
 * @param address its addresses
 * @param replaces the member whose partitions it takes over, or null
 * @param cluster the cluster that its data directory belongs to, or null if the directory is empty
 * @param formats the formats that it can read
 * @param newestMetadataFormat the newest metadata format that it can read, which may be newer than
 *     the one in {@code formats}
 * @param namesRegion whether the operator has named the member's region
 * @param directory its data directory, or null if that is empty
 */
public record JoinRequest(
        Member member,
        MemberAddress address,
        @Nullable NodeId replaces,
        @Nullable ClusterId cluster,
        Formats formats,
        int newestMetadataFormat,
        boolean namesRegion,
        @Nullable DirectoryId directory) {

    /**
     * The format versions that all members must be able to read.
     *
     * @param state the format of the cluster metadata
     * @param command the format of commands
     * @param log the format of metadata log messages
     */
    public record Formats(int state, int command, int log) {

        /** A description for operators. */
        @Override
        public String toString() {
            return String.format(
                    Locale.ROOT,
                    "metadata format %d, command format %d, log format %d",
                    state,
                    command,
                    log);
        }
    }

    boolean hasSamePeerAddress(MemberAddress other) {
        return address.peer().equals(other.peer());
    }
}
