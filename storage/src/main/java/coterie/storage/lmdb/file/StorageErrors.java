package coterie.storage.lmdb.file;

import coterie.storage.core.tables.CorruptShardException;
import java.io.IOException;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.AccessDeniedException;
import java.util.Set;
import org.lmdbjava.Env;
import org.lmdbjava.LmdbException;
import org.lmdbjava.LmdbNativeException;

/** Classifies the errors of LMDB and of the commit log by their effect on the shard. */
public final class StorageErrors {

    /** EIO, which LMDB also reports for a partial write. */
    private static final int IO_ERROR = 5;

    /** ENOMEM. */
    private static final int NO_MEMORY = 12;

    /** EMFILE. */
    private static final int TOO_MANY_FILES = 24;

    /** EFBIG. */
    private static final int FILE_TOO_LARGE = 27;

    /** Linux's ENOSPC. */
    private static final int NO_SPACE = 28;

    /** Linux's EDQUOT. */
    private static final int QUOTA_EXCEEDED = 122;

    /** MDB_PAGE_NOTFOUND, MDB_CORRUPTED, MDB_CURSOR_FULL, MDB_PAGE_FULL and MDB_INCOMPATIBLE. */
    private static final Set<Integer> CORRUPTION_CODES =
            Set.of(-30797, -30796, -30787, -30786, -30784);

    private StorageErrors() {}

    /**
     * Whether the error is caused by a lack of space, so that a retry can succeed once space is
     * freed.
     */
    public static boolean isNoSpace(IOException e) {
        if (e.getCause() instanceof LmdbException lmdbError) {
            return isNoSpace(lmdbError);
        }
        String message = e.getMessage();
        return message != null
                && (message.contains(strerror(NO_SPACE))
                        || message.contains(strerror(QUOTA_EXCEEDED)));
    }

    private static boolean isNoSpace(LmdbException e) {
        return e instanceof Env.MapFullException
                || (e instanceof LmdbNativeException lmdbError
                        && (lmdbError.resultCode() == NO_SPACE
                                || lmdbError.resultCode() == QUOTA_EXCEEDED));
    }

    public static void throwIfCorruption(LmdbException e) {
        if (e instanceof LmdbNativeException lmdbError
                && CORRUPTION_CODES.contains(lmdbError.resultCode())) {
            throw new CorruptShardException("LMDB cannot read it: " + e.getMessage(), e);
        }
    }

    /** Names the root cause of a shard's failure, and its remedy. */
    public static String explain(Throwable error) {
        Throwable cause = error.getCause();
        if (cause != null) {
            return explain(cause);
        }
        String reason =
                switch (error) {
                    case LmdbException e -> reason(e);
                    case AccessDeniedException e ->
                            ProcessUser.describe() + " may not write to " + e.getFile();
                    case IOException e when e.getMessage() != null -> e.getMessage();
                    default -> error.toString();
                };
        if (isNoSpace(new IOException(reason, error))) {
            return reason + "; free or add disk space";
        }
        return reason.contains(strerror(TOO_MANY_FILES)) ? reason + " (see ulimit -n)" : reason;
    }

    /** Describes the cause for an operator, without LMDB's codes. */
    public static String reason(LmdbException e) {
        if (e instanceof Env.MapFullException) {
            return "the shard has reached its maximum size";
        }
        int code = e instanceof LmdbNativeException lmdbError ? lmdbError.resultCode() : 0;
        return switch (code) {
            case IO_ERROR -> "the disk failed, or a quota or file size limit cut a write short";
            case NO_MEMORY -> "there is not enough memory or address space (see ulimit -v)";
            case FILE_TOO_LARGE -> "a file exceeds the size limit (see ulimit -f)";
            case NO_SPACE -> "the disk is full";
            case QUOTA_EXCEEDED -> "the disk quota is used up";
            default ->
                    code > 0
                            ? strerror(code)
                            : "the shard's files are corrupt or of an unknown format";
        };
    }

    /**
     * The system's message for an error number, in this process's locale. Java's file API
     * identifies errors only by this message.
     */
    @SuppressWarnings("restricted") // strerror(3) takes a number, and its text is never freed
    private static String strerror(int errno) {
        Linker linker = Linker.nativeLinker();
        MethodHandle strerror =
                linker.downcallHandle(
                        linker.defaultLookup().findOrThrow("strerror"),
                        FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_INT));
        try {
            MemorySegment text = (MemorySegment) strerror.invokeExact(errno);
            return text.reinterpret(Long.MAX_VALUE)
                    .getString(0, Charset.forName(System.getProperty("sun.jnu.encoding")));
        } catch (Throwable e) {
            throw new IllegalStateException("strerror failed for errno " + errno, e);
        }
    }
}
