package coterie.storage.lmdb;

import coterie.storage.lmdb.page.MappedMemory;
import coterie.storage.table.RowKeys;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Comparator;
import jnr.ffi.Pointer;
import org.jspecify.annotations.Nullable;
import org.lmdbjava.BufferProxy;

/**
 * Passes direct buffers to and from LMDB. The proxy of lmdbjava takes a transaction's buffers from
 * the pool of the thread that opens it, and adds them to the unbounded pool of the thread that
 * closes it. That leaks them whenever a reader is the last user of a {@code PinnedCommit}.
 */
final class UnpooledBuffers extends BufferProxy<ByteBuffer> {

    private static final ByteBuffer EMPTY = ByteBuffer.allocate(0);

    /** A placeholder suffices, because {@link #out} returns a new view. */
    @Override
    protected ByteBuffer allocate() {
        return EMPTY;
    }

    @Override
    protected void deallocate(ByteBuffer buffer) {}

    @Override
    protected @Nullable Pointer in(ByteBuffer buffer, Pointer value) {
        if (!buffer.isDirect()) {
            throw new IllegalArgumentException("LMDB cannot read a heap buffer");
        }
        value.putLong(STRUCT_FIELD_OFFSET_SIZE, buffer.remaining());
        value.putLong(STRUCT_FIELD_OFFSET_DATA, MappedMemory.addressOf(buffer));
        return null;
    }

    /** Describes a reservation, whose address LMDB supplies. */
    @Override
    protected @Nullable Pointer in(ByteBuffer buffer, int size, Pointer value) {
        value.putLong(STRUCT_FIELD_OFFSET_SIZE, size);
        value.putLong(STRUCT_FIELD_OFFSET_DATA, 0);
        return null;
    }

    @Override
    protected ByteBuffer out(ByteBuffer previous, Pointer value) {
        return MappedMemory.range(
                        value.getLong(STRUCT_FIELD_OFFSET_DATA),
                        value.getLong(STRUCT_FIELD_OFFSET_SIZE))
                .asByteBuffer();
    }

    @Override
    protected byte[] getBytes(ByteBuffer buffer) {
        return RowKeys.copyOf(buffer);
    }

    @Override
    protected Comparator<ByteBuffer> getSignedComparator() {
        return Comparator.naturalOrder();
    }

    @Override
    protected Comparator<ByteBuffer> getUnsignedComparator() {
        return Comparator.comparing(this::getBytes, Arrays::compareUnsigned);
    }
}
