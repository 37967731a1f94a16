package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.storage.binary.MalformedException;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemberDirectoriesTest {
    private static final NodeId N2 = new NodeId("n2");
    private static final ClusterMetadata INITIAL =
            ClusterMetadata.initial(
                    Ring.initial(List.of(Member.of(new NodeId("n1")), new Member(N2, "a", 0)), 8));

    private ClusterMetadata metadata = INITIAL;

    private void register(long directory, long replaces) {
        metadata = metadata.apply(new Command.SetDirectory(N2, directory, replaces, 9)).state();
    }

    private boolean isReplaced(long directory, boolean mayTakeOver) {
        return metadata.directories().isReplaced(N2, new DirectoryId(directory, mayTakeOver));
    }

    @Test
    void aReplacedDirectoryNeverReturns() {
        register(1, 0);
        assertThat(metadata.directories().lastTakeoverOf(N2)).isNull();
        assertThat(isReplaced(2, true)).as("by outdated metadata").isFalse();
        register(2, 1);
        register(1, 2);
        assertThat(isReplaced(1, true)).isTrue();
        assertThat(isReplaced(2, true)).isFalse();
    }

    @Test
    void aDirectoryOfAnOlderReleaseCanOnlyBeTheFirst() {
        assertThat(isReplaced(1, false)).isFalse();
        register(1, 0);
        assertThat(isReplaced(1, false)).isFalse();
        assertThat(isReplaced(2, false)).isTrue();
    }

    @Test
    void aDelayedOrRepeatedProposalChangesNothing() {
        register(1, 0);
        register(3, 1);
        ClusterMetadata before = metadata;
        register(2, 1);
        register(1, 0);
        register(3, 1);
        register(3, 3);
        assertThat(metadata).isEqualTo(before);
    }

    @Test
    void onlyTheOldestDirectoryIsDroppedAtTheLimit() {
        int last = MemberDirectories.MAX_REPLACED + 1;
        for (int directory = 1; directory <= last; directory++) {
            register(directory, directory - 1);
        }
        assertThat(isReplaced(1, true)).isTrue();
        register(last + 1, last);
        assertThat(isReplaced(1, true)).isFalse();
        assertThat(isReplaced(2, true)).isTrue();
    }

    @Test
    void nothingIsRecordedForAFormerMember() {
        register(1, 0);
        metadata = metadata.apply(new Command.Begin(new RingChange.Remove(N2, true), null)).state();
        register(2, 0);
        assertThat(metadata.directories()).isEqualTo(MemberDirectories.NONE);
    }

    @Test
    void theCommandAndTheStateHaveAStableEncoding() throws MalformedException {
        Command command = new Command.SetDirectory(N2, -2, 1, 9);
        byte[] bytes = MetadataCodec.encode(command);
        assertThat(HexFormat.of().formatHex(bytes))
                .isEqualTo(
                        "011c026e32"
                                + "fffffffffffffffe"
                                + "0000000000000001"
                                + "0000000000000009");
        assertThat(MetadataCodec.decodeCommand(bytes)).isEqualTo(command);
        register(1, 0);
        register(-2, 1);
        bytes = MetadataCodec.encode(metadata);
        assertThat(HexFormat.of().formatHex(bytes))
                .contains(
                        "01026e32"
                                + "fffffffffffffffe"
                                + "0000000000000009"
                                + "010000000000000001");
        assertThat(MetadataCodec.decodeState(bytes)).isEqualTo(metadata);
    }
}
