package coterie.cluster.transport;

import coterie.cluster.metadata.HostPort;
import coterie.ring.NodeId;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A fingerprint of the initial members and their addresses: 16 bits per member, in name order.
 * Nodes with different lists would bootstrap different states, so they reject each other. One wrong
 * address in 65,536 goes undetected.
 *
 * @param addressHashes one per initial member, or empty if the node does not know the initial
 *     members
 */
record InitialMemberFingerprint(List<Integer> addressHashes) {

    private static final int HASH_MASK = 0xFFFF;

    InitialMemberFingerprint {
        addressHashes = List.copyOf(addressHashes);
    }

    static InitialMemberFingerprint of(SortedMap<NodeId, HostPort> initialMembers) {
        return new InitialMemberFingerprint(
                initialMembers.values().stream().map(InitialMemberFingerprint::hash).toList());
    }

    private static int hash(HostPort address) {
        CRC32C crc = new CRC32C();
        crc.update(address.toString().getBytes(StandardCharsets.UTF_8));
        return (int) crc.getValue() & HASH_MASK;
    }

    void write(Output out) {
        out.varint(addressHashes.size());
        addressHashes.forEach(out::u16);
    }

    static InitialMemberFingerprint read(Input in) throws MalformedException {
        int count = in.count(Short.BYTES);
        List<Integer> addressHashes = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            addressHashes.add(in.u16());
        }
        return new InitialMemberFingerprint(addressHashes);
    }

    /**
     * Returns the first member whose address does not match this fingerprint. Returns null if all
     * match, or if the numbers of members differ.
     */
    Map.@Nullable Entry<NodeId, HostPort> firstDifference(
            SortedMap<NodeId, HostPort> initialMembers) {
        if (addressHashes.size() != initialMembers.size()) {
            return null;
        }
        int index = 0;
        for (Map.Entry<NodeId, HostPort> initialMember : initialMembers.entrySet()) {
            if (addressHashes.get(index++) != hash(initialMember.getValue())) {
                return initialMember;
            }
        }
        return null;
    }
}
