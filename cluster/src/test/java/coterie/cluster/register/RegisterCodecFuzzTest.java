package coterie.cluster.register;

import coterie.ring.property.Fuzz;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Fuzzes the decoders of the stored state of strong keys. */
@Tag("fuzzing")
class RegisterCodecFuzzTest {

    private static final Ballot BALLOT = new Ballot(2, 300, 7);

    private static byte[] bytes(Consumer<Output> encoder) {
        Output out = new Output();
        encoder.accept(out);
        return out.toBytes();
    }

    @Test
    void fuzzedRegistersAndPartitionStatesAreDecodedOrRejected() {
        PartitionState partition = PartitionState.initial(2, PartitionState.ReplicaRole.CURRENT);
        Register register =
                new Register(
                        2,
                        BALLOT,
                        BALLOT,
                        true,
                        Register.VoteIntegrity.COMPLETE,
                        RegisterState.absent(BALLOT));
        Fuzz.bytes(
                _ -> bytes(out -> RegisterCodec.encode(out, register)),
                bytes -> RegisterCodec.decodeRegister(new Input(bytes)),
                MalformedException.class);
        Fuzz.bytes(
                _ -> bytes(out -> RegisterCodec.encode(out, partition)),
                bytes -> RegisterCodec.decodePartition(new Input(bytes)),
                MalformedException.class);
    }
}
