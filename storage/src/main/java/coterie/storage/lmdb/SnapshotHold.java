package coterie.storage.lmdb;

import coterie.storage.core.BackupHold;

/** A {@link BackupHold} that counts its pages again after each commit. */
interface SnapshotHold extends BackupHold {

    void onCommit(PinnedCommit commit, TreeCursor.Residency loader);
}
