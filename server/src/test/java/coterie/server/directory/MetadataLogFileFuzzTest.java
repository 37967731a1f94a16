package coterie.server.directory;

import coterie.cluster.metadata.HostPort;
import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.Bytes;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.ring.NodeId;
import coterie.ring.property.Fuzz;
import coterie.storage.binary.MalformedException;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("fuzzing")
class MetadataLogFileFuzzTest {
    @Test
    void mutatedFileIsDecodedOrRejectedAsMalformed() {
        NodeId node = new NodeId("n1");
        Snapshot log = Snapshot.initial(Voters.initial(List.of(node)), Bytes.copyOf(new byte[3]));
        byte[] valid =
                MetadataLogFile.encode(
                        new MetadataLogFile.Content(
                                new TreeMap<>(Map.of(node, new HostPort("::1", 1))),
                                PaxosLog.initialState(log, new SplittableRandom(1))));
        Fuzz.bytes(_ -> valid, MetadataLogFile::decode, MalformedException.class);
    }
}
