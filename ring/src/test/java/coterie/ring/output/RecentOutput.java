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

    /** The number of bytes that have ever been written. */
    long position() {
        lock.lock();
        try {
            return written;
        } finally {
            lock.unlock();
        }
    }

    /** Returns the text that was written after the position. */
    String since(long position) {
        lock.lock();
        try {
            long start = Math.max(position, written - buffer.length);
            byte[] kept = new byte[(int) (written - start)];
            for (int i = 0; i < kept.length; i++) {
                kept[i] = buffer[(int) ((start + i) % buffer.length)];
            }
            long dropped = start - position;
            String text = new String(kept, UTF_8);
            return dropped == 0 ? text : "[" + dropped + " earlier bytes omitted]\n" + text;
        } finally {
            lock.unlock();
        }
    }
}
