package coterie.storage.version;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Makes the copies of a map's entry disappear together. If two replicas apply the same update
 * before they hear of each other, each writes the entries under its own dots. A removal that has
 * seen only one copy must remove the other too, whenever that arrives.
 *
 * <p>The entries of an update with a {@link Receipt} carry it as their tag. A record that has the
 * receipt but lacks the entry has therefore removed that entry.
 */
public final class EntryCopies {

    /** What the copies of an entry have in common. Those of a marker differ in their bytes. */
    private record Identity(Attempt tag, ByteBuffer bytes) {

        static Identity of(Sibling entry) {
            return new Identity(
                    Objects.requireNonNull(entry.tag()),
                    ByteBuffer.wrap(entry.value().isExpiryMarker() ? new byte[0] : bytesOf(entry)));
        }
    }

    private EntryCopies() {}

    static boolean mayHaveCopies(Sibling sibling) {
        return sibling.tag() != null && sibling.value().isMapEntry();
    }

    /** All copies of these entries among the siblings, including the entries themselves. */
    public static List<Sibling> of(List<Sibling> entries, List<Sibling> siblings) {
        List<Sibling> tagged = entries.stream().filter(EntryCopies::mayHaveCopies).toList();
        if (tagged.isEmpty()) {
            return List.of();
        }
        Set<Identity> identities = identitiesOf(tagged);
        Set<Integer> hashes =
                tagged.stream()
                        .map(entry -> EntryLayout.identityHash(bytesOf(entry)))
                        .collect(Collectors.toSet());
        return (siblings instanceof PackedEntries packed
                        ? packed.select(hashes::contains)
                        : siblings)
                .stream()
                        .filter(sibling ->
                                mayHaveCopies(sibling) && identities.contains(Identity.of(sibling)))
                        .toList();
    }

    /**
     * The entries of one record that another has never seen, but of which it has removed a copy.
     *
     * @param onlyHere includes the siblings that only {@code here} has
     */
    static List<Sibling> removedIn(Siblings there, Siblings here, List<Sibling> onlyHere) {
        List<Sibling> tagged = onlyHere.stream().filter(EntryCopies::mayHaveCopies).toList();
        if (tagged.isEmpty()) {
            return List.of();
        }
        // A receipt that has reached this record before proves nothing new. It may also have
        // expired here, and the id may be in use again.
        Set<Attempt> applied = new HashSet<>();
        for (Sibling block : Receipt.blocksIn(there.values())) {
            if (!here.context().covers(block.dot())) {
                Receipt.allIn(block).forEach(receipt -> applied.add(receipt.toTag()));
            }
        }
        List<Sibling> known =
                tagged.stream()
                        .filter(entry ->
                                there.context().covers(entry.dot())
                                        || applied.contains(entry.tag()))
                        .toList();
        Set<Identity> held = identitiesOf(of(known, there.values()));
        List<Sibling> removed =
                known.stream().filter(entry -> !held.contains(Identity.of(entry))).toList();
        return of(removed, here.values()).stream()
                .filter(copy -> !there.context().covers(copy.dot()))
                .toList();
    }

    private static Set<Identity> identitiesOf(List<Sibling> entries) {
        return entries.stream().map(Identity::of).collect(Collectors.toSet());
    }

    private static byte[] bytesOf(Sibling entry) {
        return ((Content) entry.value()).bytes();
    }
}
