package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.scan.ShardTable;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/** A cursor over the rows that {@link ShardCopy#write} wrote. A value is read only on request. */
public final class ShardCopyReader {

    private static final int BUFFER_BYTES = 8_192;

    private final DataInputStream in;
    private ShardTable table = ShardTable.RECORDS;
    private byte[] key = {};
    private int unreadValueBytes;

    public ShardCopyReader(InputStream stream) {
        in = new DataInputStream(new BufferedInputStream(stream, BUFFER_BYTES));
    }

    /** Moves to the next row; false after the last one. */
    public boolean next() throws IOException {
        in.skipNBytes(unreadValueBytes);
        int tableNumber = in.readUnsignedByte();
        if (tableNumber == ShardCopy.END_MARKER) {
            return false;
        }
        try {
            table =
                    tableNumber == ShardTable.SHARD.number()
                            ? ShardTable.SHARD
                            : ShardTable.fromLogNumber(tableNumber);
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
        key = readBytes(in.readUnsignedShort());
        unreadValueBytes = in.readInt();
        if (key.length > KeyCodec.MAX_HINT_BYTES || unreadValueBytes < 0) {
            throw new IOException("a row has an impossible length");
        }
        return true;
    }

    public ShardTable table() {
        return table;
    }

    public byte[] key() {
        return key;
    }

    /** Reads the row's value. Call it at most once for each row. */
    public byte[] value() throws IOException {
        int length = unreadValueBytes;
        unreadValueBytes = 0;
        return readBytes(length);
    }

    private byte[] readBytes(int length) throws IOException {
        // A corrupt length must not cause a huge allocation, so allocate the array at once only if
        // the stream has that many bytes. readNBytes is safe with any length, but needs twice the
        // memory.
        if (length > BUFFER_BYTES && length <= in.available()) {
            byte[] bytes = new byte[length];
            in.readFully(bytes);
            return bytes;
        }
        byte[] bytes = in.readNBytes(length);
        if (bytes.length != length) {
            throw new EOFException("a row is cut short");
        }
        return bytes;
    }
}
