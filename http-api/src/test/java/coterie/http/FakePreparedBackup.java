package coterie.http;

import coterie.http.admin.BackupSource;
import coterie.http.admin.PreparedBackup;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.BlockingQueue;
import org.jspecify.annotations.Nullable;

/**
 * Records its steps as {@code "ID step"}. The pause of the id {@code late} has already ended when
 * it is resumed, and ids that begin with {@code blocking} ask to be aborted, unless they are
 * preferred.
 */
record FakePreparedBackup(
        String id, boolean isPreferred, BlockingQueue<String> steps, Runnable duringDownload)
        implements PreparedBackup {

    @Override
    public Status status() {
        return new Status("n1", 7, 0);
    }

    @Override
    public void pause() {
        steps.add(id + " pause");
    }

    @Override
    public void resume() throws IOException {
        if (id.equals("late")) {
            throw new IOException("the pause reached its limit");
        }
        steps.add(id + " resume");
    }

    @Override
    public void write(BackupSource.Target target) throws IOException {
        try (OutputStream out = target.open(() -> null)) {
            duringDownload.run();
            out.write('z');
        }
    }

    @Override
    public @Nullable String abortCause() {
        return id.startsWith("blocking") && !isPreferred ? "the disk is full" : null;
    }

    @Override
    public void close() {
        steps.add(id + " close");
    }
}
