package coterie.replication.rollback;

import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import org.jspecify.annotations.Nullable;

/**
 * What a data directory records about purges, as part of its {@link RunHistory}.
 *
 * @param watermarkMillis see {@link PurgeWatermark}
 * @param wasRefused whether a start was refused because the directory was rolled back past a purge,
 *     and the directory has not passed a check since
 * @param acceptance the last time that an operator overruled such a refusal, if ever
 */
public record PurgeHistory(
        PurgeClock clock,
        long watermarkMillis,
        boolean wasRefused,
        @Nullable Acceptance acceptance) {

    public static final PurgeHistory NONE = new PurgeHistory(PurgeClock.NONE, 0, false, null);

    /**
     * An operator's decision to let a directory serve although it was rolled back past a purge.
     *
     * @param copyId the {@link RunHistory#copyId} of the accepted directory
     * @param atMillis the wall time of the acceptance
     */
    public record Acceptance(long copyId, long atMillis) {}

    public PurgeHistory withRefusal() {
        return new PurgeHistory(clock, watermarkMillis, true, acceptance);
    }

    public PurgeHistory withWatermarkAtLeast(long millis) {
        return new PurgeHistory(clock, Math.max(watermarkMillis, millis), wasRefused, acceptance);
    }

    void encode(Output out) {
        clock.encode(out);
        out.u64(watermarkMillis);
        out.u8(wasRefused ? 1 : 0);
        out.u64(acceptance == null ? 0 : acceptance.copyId);
        out.u64(acceptance == null ? 0 : acceptance.atMillis);
    }

    static PurgeHistory decode(Input in) throws MalformedException {
        PurgeClock clock = PurgeClock.decode(in);
        long watermarkMillis = in.u64();
        boolean wasRefused = in.u8() != 0;
        Acceptance acceptance = new Acceptance(in.u64(), in.u64());
        return new PurgeHistory(
                clock, watermarkMillis, wasRefused, acceptance.copyId == 0 ? null : acceptance);
    }
}
