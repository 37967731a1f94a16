package coterie.ring.output;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.OutputStream;
import java.util.concurrent.locks.ReentrantLock;

/** A circular buffer of the last bytes that any thread has written. */
final class RecentOutput extends OutputStream {

    private final ReentrantLock lock = new ReentrantLock();
    private final byte[] buffer;
    private long written;

    RecentOutput(int limitBytes) {
        this.buffer = new byte[limitBytes];
    }

    @Override
    public void write(int value) {
        write(new byte[] {(byte) value}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) {
        lock.lock();
        try {
            for (int i = 0; i < length; i++) {
                buffer[(int) (written++ % buffer.length)] = bytes[offset + i];
            }
        } finally {
            lock.unlock();
        }
    }

    /** Returns the text and empties the buffer. */
    String take() {
        lock.lock();
        try {
            long dropped = Math.max(0, written - buffer.length);
            byte[] kept = new byte[(int) (written - dropped)];
            for (int i = 0; i < kept.length; i++) {
                kept[i] = buffer[(int) ((dropped + i) % buffer.length)];
            }
            written = 0;
            String text = new String(kept, UTF_8);
            return dropped == 0 ? text : "[" + dropped + " earlier bytes omitted]\n" + text;
        } finally {
            lock.unlock();
        }
    }
}
