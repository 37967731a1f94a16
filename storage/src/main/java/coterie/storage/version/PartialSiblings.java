package coterie.storage.version;

import org.jspecify.annotations.Nullable;

/** A version of a key, without the values that its receiver should already have. */
public sealed interface PartialSiblings permits SiblingsDelta, MapPatch {

    /** Returns siblings to merge into the receiver's, or null if it needs the whole version. */
    @Nullable Siblings fillInOmittedValues(Siblings local);

    /** The approximate heap usage. */
    long heapBytes();
}
