package coterie.storage.lmdb.page;

import coterie.storage.core.tables.BackupHold;

/** A {@link BackupHold} that counts its pages again after each commit. */
public interface SnapshotHold extends BackupHold {

    void onCommit(PinnedCommit commit, TreeCursor.Residency loader);
}
