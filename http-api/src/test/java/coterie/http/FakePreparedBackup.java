package coterie.http;

import coterie.http.admin.BackupSource;
import coterie.http.admin.PreparedBackup;
import java.io.IOException;
import java.io.OutputStream;
import java.util.concurrent.BlockingQueue;

/**
 * Records its steps as {@code "ID step"}. The pause of the id {@code late} has already ended when
 * it is resumed, and the id {@code blocking} asks to be aborted.
 */
record FakePreparedBackup(String id, BlockingQueue<String> steps, Runnable duringDownload)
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
        try (OutputStream out = target.open(() -> false)) {
            duringDownload.run();
            out.write('z');
        }
    }

    @Override
    public boolean shouldAbort() {
        return id.equals("blocking");
    }

    @Override
    public void close() {
        steps.add(id + " close");
    }
}
