package coterie.replication.register;

import coterie.storage.version.Content;
import org.jspecify.annotations.Nullable;

/** What somebody wants of a strong key. */
public sealed interface Wish {

    /** The lock's token with which it comes, or null. */
    @Nullable Fence fence();

    /** To know what it holds. */
    record Read(@Nullable Fence fence) implements Wish {}

    /**
     * To change it.
     *
     * @param version by which the write is known from now on
     * @param content null to delete what is there
     */
    record Write(
            Version version, Condition condition, @Nullable Content content, @Nullable Fence fence)
            implements Wish {}
}
