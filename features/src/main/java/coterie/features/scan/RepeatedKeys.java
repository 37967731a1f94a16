package coterie.features.scan;

import coterie.cluster.message.MessageFields;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Encodes the optional keys of one message, of which most equal the key before. */
final class RepeatedKeys {

    private static final int ABSENT = 0;
    private static final int REPEATED = 1;
    private static final int NEW = 2;

    private byte[] previous = {};

    void put(Output out, byte @Nullable [] key) {
        if (key == null) {
            out.u8(ABSENT);
        } else if (Arrays.equals(key, previous)) {
            out.u8(REPEATED);
        } else {
            out.u8(NEW);
            MessageFields.putBytes(out, key);
            previous = key;
        }
    }

    byte @Nullable [] read(Input in) throws MalformedException {
        int kind = MessageFields.requireAtMost(NEW, in.u8(), "kind of key");
        if (kind == NEW) {
            previous = MessageFields.readBytes(in);
        }
        return kind == ABSENT ? null : previous;
    }
}
