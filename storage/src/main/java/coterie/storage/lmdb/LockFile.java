package coterie.storage.lmdb;

import coterie.storage.lmdb.page.MappedMemory;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * LMDB's table of readers. LMDB writes to it through a memory map, which ends the process if the
 * file system is full, has failed or has become read-only.
 */
final class LockFile {

    static final String FILE_NAME = "lock.mdb";

    private LockFile() {}

    /**
     * Writes the one page of the lock file that LMDB uses, and would otherwise leave sparse. A full
     * disk then causes an exception here, and not a crash in LMDB's memory map. Overwriting the
     * whole page also avoids reading a bad sector. LMDB initializes the contents.
     */
    static void allocate(Path directory) throws IOException {
        Files.write(
                directory.resolve(FILE_NAME),
                new byte[MappedMemory.PAGE_BYTES],
                StandardOpenOption.CREATE,
                StandardOpenOption.WRITE);
    }

    /**
     * Moves the table of an environment that has just been opened into private memory, on Linux.
     * The file keeps only zeros, so that LMDB rejects other processes, whose readers would go
     * unnoticed.
     */
    static void detach(Path directory) throws IOException {
        for (MemorySegment map : MappedMemory.mapsOf(directory.resolve(FILE_NAME))) {
            MemorySegment page = map.asSlice(0, MappedMemory.PAGE_BYTES);
            byte[] table = page.toArray(ValueLayout.JAVA_BYTE);
            page.fill((byte) 0);
            MappedMemory.replaceWithPrivateMemory(map);
            page.copyFrom(MemorySegment.ofArray(table));
        }
    }
}
