package coterie.cluster.transport;

import coterie.cluster.metadata.ClusterVersion;
import coterie.storage.binary.Output;

/** The hellos and welcomes that each release sends, without their length prefix. */
final class ReleasedGreetings {
    private ReleasedGreetings() {}

    /**
     * Omits every field that the release may omit.
     *
     * @param kind {@link HandshakeFrame#HELLO} or {@link HandshakeFrame#WELCOME}
     */
    static byte[] of(ClusterVersion release, int kind, PeerSettings sender) {
        Output out = new Output();
        out.u32(0x436f7465);
        out.u8(kind);
        out.u16(1);
        out.u16(0);
        out.text(sender.clusterId().value());
        out.text(sender.self().value());
        out.u8(0); // the loop
        out.u16(1); // the number of loops
        out.varint(1);
        out.u64(7); // the incarnation
        out.u64(1); // the epoch
        out.text(sender.advertised().toString());
        out.text(sender.httpAdvertised().toString());
        out.u32(sender.limits().frameBytes());
        out.u64(featuresOf(release));
        if (release.isAtLeast(ClusterVersion.V0_2)) {
            out.varint(0); // the initial members
            out.u64(5); // the run id
            out.text(""); // the cluster id
        }
        if (release.isAtLeast(ClusterVersion.V0_7)) {
            out.varint(0); // the moved peers
            out.u8(2);
            out.u64(9); // the data directory
        }
        return out.toBytes();
    }

    private static long featuresOf(ClusterVersion release) {
        return switch (release) {
            case V0_1 -> 0;
            case V0_2 -> 0b11;
            case V0_3 -> 0b1011;
            case V0_4 -> 0b1_1011;
            case V0_5 -> 0b11_1011;
            case V0_6 -> 0b111_1011;
            case V0_7 -> 0b1_0111_1011;
            case V0_8 -> 0b11_0111_1011;
            case V0_9 -> 0b111_0111_1011;
            case V0_10 -> 0b1111_0111_1011;
            case V0_11 -> 0b1_1111_0111_1011;
        };
    }
}
