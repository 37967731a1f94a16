package coterie.cluster.paxos;

import coterie.consensus.Entry;
import coterie.consensus.Generation;
import coterie.consensus.LogSlot;
import coterie.consensus.LogState;
import coterie.consensus.member.DurableState;
import coterie.consensus.paxos.AcceptorState;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Encodes and decodes a {@link DurableState}: the format version, then its components in order.
 * Entries have no gaps, so only the first one's slot is encoded.
 */
public final class DurableStateCodec {

    static final int FORMAT = 1;

    private DurableStateCodec() {}

    public static byte[] encode(LogState stored) {
        DurableState state = (DurableState) stored;
        Output out = new Output();
        out.u8(FORMAT);
        LogFields.put(out, state.generation());
        out.u64(state.incarnation());
        LogFields.put(out, state.enrolled());
        LogFields.putIncarnations(out, state.firstIncarnations());
        LogFields.put(out, AcceptorState.of(state).promised());
        LogFields.put(out, AcceptorState.of(state).accepted());
        LogFields.put(out, state.snapshot());
        LogFields.put(out, state.entries().isEmpty() ? LogSlot.ZERO : state.entries().firstKey());
        LogFields.putEntries(out, List.copyOf(state.entries().values()));
        return out.toBytes();
    }

    /**
     * Decodes the stored state of the log.
     *
     * @throws MalformedException if the bytes are invalid or in a newer format
     */
    public static LogState decode(byte[] bytes) throws MalformedException {
        Input in = new Input(bytes);
        int format = in.u8();
        if (format != FORMAT) {
            throw new MalformedException(
                    "unsupported metadata log state format "
                            + format
                            + "; this version supports "
                            + FORMAT);
        }
        try {
            Generation generation = LogFields.generation(in);
            DurableState state =
                    new DurableState(
                            in.u64(),
                            LogFields.flag(in),
                            LogFields.incarnations(in),
                            new AcceptorState(LogFields.ballot(in), LogFields.vote(in))
                                    .normalized(),
                            LogFields.snapshot(generation, in),
                            readEntries(in));
            if (in.remaining() > 0) {
                throw new MalformedException(in.remaining() + " bytes are left over");
            }
            return state;
        } catch (IllegalArgumentException | ArithmeticException e) {
            throw new MalformedException(String.valueOf(e.getMessage()));
        }
    }

    private static SortedMap<LogSlot, Entry> readEntries(Input in) throws MalformedException {
        LogSlot slot = LogFields.slot(in);
        TreeMap<LogSlot, Entry> entries = new TreeMap<>();
        for (Entry entry : LogFields.entries(in)) {
            entries.put(slot, entry);
            slot = slot.next();
        }
        return entries;
    }
}
