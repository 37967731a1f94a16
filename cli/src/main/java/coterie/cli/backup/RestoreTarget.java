package coterie.cli.backup;

import coterie.cli.backup.store.BackupManifest.StoredFile;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;

/** The steps that restore one bucket or table, in their order. Each step can be repeated. */
interface RestoreTarget {

    RestoreSelection.Entry entry();

    /** Returns why the target must not be restored, if there is a reason. Changes nothing. */
    List<String> findObstacles();

    /** Whether an earlier run has restored the file, and the target has not been deleted since. */
    boolean hasFile(StoredFile file);

    /** Sets the bucket's properties, or creates the table. */
    void prepare() throws IOException;

    /**
     * Stores the lines of a verified file, and prints those that are rejected. Saves the progress
     * if all were stored.
     *
     * @return the number of lines that were not rejected
     */
    long load(StoredFile file, InputStream in) throws IOException;

    /** Counts over all files that have been loaded. */
    LeftOut leftOut();

    /** Applies the settings that must follow the data. */
    default void configure() {}

    /** Whether the cluster has finished the background work that {@link #configure} started. */
    default boolean isReady() {
        return true;
    }
}
