package coterie.node.messages;

import coterie.cluster.bucket.BucketProperties;
import coterie.cluster.membership.JoinCodec;
import coterie.cluster.membership.JoinRequests;
import coterie.cluster.membership.JoinResponse;
import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Command;
import coterie.cluster.metadata.Credential;
import coterie.cluster.metadata.Grant;
import coterie.cluster.metadata.HostPort;
import coterie.cluster.metadata.MemberAddress;
import coterie.cluster.metadata.MetadataCodec;
import coterie.cluster.paxos.DurableStateCodec;
import coterie.cluster.paxos.PaxosLog;
import coterie.consensus.Bytes;
import coterie.consensus.Snapshot;
import coterie.consensus.Voters;
import coterie.node.PeerProtocols;
import coterie.replication.rollback.RunHistory;
import coterie.ring.ClusterId;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.RingChange;
import coterie.ring.property.Fuzz;
import coterie.ring.property.Gen;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fuzzes the decoders of peer messages, and of the metadata that nodes exchange and store. */
@Tag("fuzzing")
class PeerBytesFuzzTest {

    private static final NodeId N1 = new NodeId("n1");
    private static final Member N2 = Member.of(new NodeId("n2"));
    private static final MemberAddress ADDRESS =
            new MemberAddress(new HostPort("::1", 1), new HostPort("h", 2));
    private static final ClusterId ID = new ClusterId("00000000000000aa");
    private static final List<Command> COMMANDS =
            List.of(
                    new Command.Identify(ID),
                    new Command.SetDisk(N1, 7),
                    new Command.SetBucket("b", BucketProperties.DEFAULT),
                    new Command.SetBucket(
                            "t", BucketProperties.DEFAULT.withTtl(60_000).withFeed(3_600_000, 7)),
                    new Command.Begin(new RingChange.Join(N2), ADDRESS),
                    new Command.SetMember(N1, 2, "z"),
                    new Command.AddCredential(
                            new Credential("a", "h", List.of(Grant.parse("admin")))));

    private static void fuzz(byte[] validInput, Fuzz.Parser<byte[]> parser) {
        Fuzz.bytes(_ -> validInput, parser, MalformedException.class);
    }

    @Test
    void fuzzedMessageIsDecodedOrRejected() {
        Gen<byte[]> validInput =
                MessageExamples.ALL.map(message -> {
                    Output out = new Output();
                    PeerProtocols.CODEC.encode(message, out);
                    return out.toBytes();
                });
        Fuzz.bytes(
                validInput,
                bytes -> PeerProtocols.CODEC.decode(bytes, 0, bytes.length),
                MalformedException.class);
    }

    @Test
    void fuzzedMetadataIsDecodedOrRejected() {
        ClusterMetadata state = ClusterMetadata.initial(Ring.initial(List.of(Member.of(N1)), 2));
        for (Command command : COMMANDS) {
            state = state.apply(command).state();
        }
        Snapshot log = Snapshot.initial(Voters.initial(List.of(N1)), Bytes.copyOf(new byte[3]));

        Fuzz.bytes(
                Gen.oneOf(COMMANDS).map(MetadataCodec::encode),
                MetadataCodec::decodeCommand,
                MalformedException.class);
        fuzz(MetadataCodec.encode(state), MetadataCodec::decodeState);
        fuzz(
                DurableStateCodec.encode(PaxosLog.initialState(log, new SplittableRandom(1))),
                DurableStateCodec::decode);
        fuzz(JoinCodec.encode(new JoinResponse.Joined(ID, log)), JoinCodec::decodeResponse);
        fuzz(
                JoinCodec.encode(JoinRequests.of(N2, ADDRESS, N1, ID, JoinCodec.formats())),
                JoinCodec::decodeRequest);
        fuzz(
                HexFormat.of()
                        .parseHex(
                                "02"
                                        + "01000000000000000102"
                                        + "01026e31"
                                        + "01000000000000000304"),
                RunHistory::decode);
    }
}
