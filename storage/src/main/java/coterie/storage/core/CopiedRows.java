package coterie.storage.core;

import coterie.storage.binary.MalformedException;
import coterie.storage.codec.KeyCodec;
import coterie.storage.table.ShardTable;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;

/** A cursor over the rows that {@link ShardCopy#write} wrote. A value is read only on request. */
public final class CopiedRows {

    private static final int BUFFER_BYTES = 8_192;

    private final DataInputStream in;
    private ShardTable table = ShardTable.RECORDS;
    private byte[] key = {};
    private int unread;

    public CopiedRows(InputStream stream) {
        in = new DataInputStream(new BufferedInputStream(stream, BUFFER_BYTES));
    }

    /** Moves to the next row; false after the last one. */
    public boolean next() throws IOException {
        in.skipNBytes(unread);
        int number = in.readUnsignedByte();
        if (number == ShardCopy.END) {
            return false;
        }
        try {
            table =
                    number == ShardTable.SHARD.number()
                            ? ShardTable.SHARD
                            : ShardTable.logged(number);
        } catch (MalformedException e) {
            throw new IOException(e.getMessage(), e);
        }
        key = take(in.readUnsignedShort());
        unread = in.readInt();
        if (key.length > KeyCodec.MAX_HINT_BYTES || unread < 0) {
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

    /** Reads the row's value; at most once. */
    public byte[] value() throws IOException {
        int length = unread;
        unread = 0;
        return take(length);
    }

    private byte[] take(int length) throws IOException {
        // readNBytes is safe with a corrupt length, but needs twice the memory.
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
