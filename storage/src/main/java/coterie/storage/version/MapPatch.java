package coterie.storage.version;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The difference between two versions of a map. Unlike a {@link SiblingsDelta}, it does not list
 * the entries that stay.
 *
 * @param baseContext the context of the earlier version
 * @param removed the sorted dots of the siblings that only the earlier version has
 * @param added the siblings that only the later version has, with that version's context. It must
 *     never be stored or merged
 */
public record MapPatch(CausalContext baseContext, List<Dot> removed, Siblings added)
        implements PartialSiblings {

    private static final long DOT_HEAP_BYTES = 40;

    /** Returns null unless both versions are large maps. */
    public static @Nullable MapPatch between(Siblings before, Siblings after) {
        if (!(before.values() instanceof PackedEntries earlier
                && after.values() instanceof PackedEntries later)) {
            return null;
        }
        PackedEntries.Difference difference = earlier.compareWith(later);
        return new MapPatch(
                before.context(),
                Siblings.dotsOf(difference.onlyHere()),
                after.with(after.context(), difference.onlyThere()));
    }

    /** Turns the earlier version into the later one. */
    public Siblings applyTo(Siblings base) {
        return new Siblings(
                added.context(),
                PackedEntries.edit(base.values(), removed, added.values()),
                added.finished());
    }

    /**
     * Returns siblings that a replica can merge in place of the later version, or null if it has
     * not seen everything in the earlier one. The patch must be that of a single update.
     */
    @Override
    public @Nullable Siblings fillInOmittedValues(Siblings local) {
        if (!local.context().covers(baseContext)) {
            return null;
        }
        List<Sibling> notSuperseded = new ArrayList<>(added.values().size());
        for (Sibling sibling : added.values()) {
            // Keep a sibling whose dot the replica already stores. The merge then compares the two
            // values, and detects a dot that was issued twice.
            if (!sibling.isCoveredBy(local.context()) || find(local, sibling.dot()) != null) {
                notSuperseded.add(sibling);
            }
        }
        List<Sibling> patched = PackedEntries.edit(local.values(), removed, notSuperseded);
        List<Sibling> removedHere =
                removed.stream().map(dot -> find(local, dot)).filter(Objects::nonNull).toList();
        patched = Siblings.withoutAll(patched, EntryCopies.removedIn(added, local, removedHere));
        patched = Siblings.withoutAll(patched, EntryCopies.removedIn(local, added, notSuperseded));
        return new Siblings(local.context().join(added.context()), patched, added.finished());
    }

    private static @Nullable Sibling find(Siblings siblings, Dot dot) {
        int index =
                Collections.binarySearch(
                        siblings.values(),
                        new Sibling(dot, 0, Tombstone.TOMBSTONE),
                        Comparator.comparing(Sibling::dot));
        return index < 0 ? null : siblings.values().get(index);
    }

    @Override
    public long heapBytes() {
        return added.heapBytes() + DOT_HEAP_BYTES * removed.size();
    }
}
