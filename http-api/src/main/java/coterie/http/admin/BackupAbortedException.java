package coterie.http.admin;

import java.io.IOException;

/** Thrown when the node ends a backup that its client still wants. */
final class BackupAbortedException extends IOException {
    private static final long serialVersionUID = 1L;

    BackupAbortedException(String cause) {
        super("the backup was aborted: " + cause);
    }
}
