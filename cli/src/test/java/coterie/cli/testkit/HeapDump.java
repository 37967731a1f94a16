package coterie.cli.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;

/**
 * Counts the reachable objects in an HPROF file. Unlike a class histogram, it can leave out what a
 * bounded cache holds, and still count the same classes everywhere else.
 */
final class HeapDump {

    private static final int HEADER_BYTES = 31;
    private static final int ID_BYTES = 8;

    // The tags of records.
    private static final int STRING = 0x01;
    private static final int LOADED_CLASS = 0x02;
    private static final int HEAP_SEGMENT = 0x1C;

    // The tags within a heap segment. All others are roots.
    private static final int CLASS = 0x20;
    private static final int INSTANCE = 0x21;
    private static final int OBJECT_ARRAY = 0x22;
    private static final int PRIMITIVE_ARRAY = 0x23;

    /** What follows the id of a root, by its tag. */
    private static final int[] ROOT_BYTES = {0, 8, 8, 8, 4, 0, 4, 0, 8};

    private static final int REFERENCE_TYPE = 2;
    private static final int[] TYPE_BYTES = {0, 0, ID_BYTES, 0, 1, 2, 4, 8, 1, 2, 4, 8};
    private static final List<String> TYPE_NAMES =
            List.of("", "", "", "", "[Z", "[C", "[F", "[D", "[B", "[S", "[I", "[J");

    /**
     * @param isOpaque whether the objects behind it are left out
     */
    private record Field(String name, int type, boolean isOfJdk, boolean isOpaque) {}

    private record Layout(long superclass, List<Field> fields) {}

    /**
     * @param holder the last field outside the JDK on the shortest path to the object
     */
    private record Reached(int offset, String holder) {}

    private record Group(String className, String holder) {}

    private final ByteBuffer in;
    private final Set<String> opaqueFields;
    private final Map<Long, String> strings = new HashMap<>();
    private final Map<Long, String> classNames = new HashMap<>();
    private final Map<Long, Layout> layouts = new HashMap<>();
    private final Map<Long, Integer> unreachedOffsets = new HashMap<>();
    private final Map<Long, String> roots = new HashMap<>();
    private final Queue<Reached> queue = new ArrayDeque<>();

    private HeapDump(byte[] file, Set<String> opaqueFields) {
        this.in = ByteBuffer.wrap(file).position(HEADER_BYTES);
        this.opaqueFields = opaqueFields;
    }

    /**
     * Counts the objects of each class, in total and for each field that holds them, so that a
     * common class cannot hide a leak in its fluctuation.
     *
     * @param opaqueFields fields that are not followed, as a prefix of {@code CLASS.FIELD}
     */
    static Map<String, Long> countObjects(byte[] file, Set<String> opaqueFields) {
        HeapDump dump = new HeapDump(file, opaqueFields);
        dump.readRecords();
        dump.roots.forEach(dump::reach);
        Map<Group, Long> groups = new HashMap<>();
        while (!dump.queue.isEmpty()) {
            Reached next = dump.queue.remove();
            groups.merge(new Group(dump.visit(next), next.holder()), 1L, Long::sum);
        }
        Map<String, Long> counts = new HashMap<>();
        groups.forEach((group, count) -> {
            counts.merge(group.className(), count, Long::sum);
            counts.put(group.className() + " in " + group.holder(), count);
        });
        return counts;
    }

    private void readRecords() {
        while (in.hasRemaining()) {
            int tag = in.get();
            int length = skip(4).getInt();
            int end = in.position() + length;
            if (tag == STRING) {
                long id = in.getLong();
                strings.put(id, new String(in.array(), in.position(), length - ID_BYTES, UTF_8));
            } else if (tag == LOADED_CLASS) {
                long id = skip(4).getLong();
                classNames.put(id, strings.get(skip(4).getLong()).replace('/', '.'));
            }
            while (tag == HEAP_SEGMENT && in.position() < end) {
                readHeapEntry();
            }
            in.position(end);
        }
    }

    private void readHeapEntry() {
        int offset = in.position();
        int tag = in.get();
        long id = in.getLong();
        switch (tag) {
            case CLASS -> readClass(id);
            case INSTANCE -> skip(skip(4 + ID_BYTES).getInt());
            case OBJECT_ARRAY -> skip((skip(4).getInt() + 1) * ID_BYTES);
            case PRIMITIVE_ARRAY -> skip(skip(4).getInt() * TYPE_BYTES[in.get()]);
            default -> {
                skip(ROOT_BYTES[Math.max(tag, 0)]);
                roots.putIfAbsent(id, "the JDK");
            }
        }
        if (tag >= INSTANCE) {
            unreachedOffsets.put(id, offset);
        }
    }

    private void readClass(long id) {
        long superclass = skip(4).getLong();
        // The loader, four more ids, the size of an instance, and a constant pool that is empty.
        skip(5 * ID_BYTES + 4 + 2);
        for (int statics = in.getChar(); statics > 0; statics--) {
            Field field = readField(id);
            long target = readValue(field);
            if (target != 0) {
                roots.put(target, field.name());
            }
        }
        List<Field> fields = new ArrayList<>();
        for (int count = in.getChar(); count > 0; count--) {
            fields.add(readField(id));
        }
        layouts.put(id, new Layout(superclass, fields));
    }

    private Field readField(long classId) {
        String simpleName = strings.get(in.getLong());
        String name = classNames.get(classId) + "." + simpleName;
        return new Field(
                name,
                in.get(),
                name.startsWith("java.") || name.startsWith("jdk."),
                // The JVM's own fields, such as <resolved_references>, grow as code first runs.
                simpleName.startsWith("<") || opaqueFields.stream().anyMatch(name::startsWith));
    }

    /** Returns the id to follow, or 0. */
    private long readValue(Field field) {
        if (field.type() == REFERENCE_TYPE && !field.isOpaque()) {
            return in.getLong();
        }
        skip(TYPE_BYTES[field.type()]);
        return 0;
    }

    private void reach(long id, String holder) {
        Integer offset = unreachedOffsets.remove(id);
        if (offset != null) {
            queue.add(new Reached(offset, holder));
        }
    }

    /** Queues what the object refers to, and returns the name of its class. */
    private String visit(Reached object) {
        int tag = in.position(object.offset()).get();
        skip(ID_BYTES + 4);
        if (tag == PRIMITIVE_ARRAY) {
            return TYPE_NAMES.get(skip(4).get());
        }
        int elements = tag == OBJECT_ARRAY ? in.getInt() : 0;
        long classId = in.getLong();
        for (int i = 0; i < elements; i++) {
            reach(in.getLong(), object.holder());
        }
        if (tag == INSTANCE) {
            skip(4);
            for (long id = classId; id != 0; id = layouts.get(id).superclass()) {
                for (Field field : layouts.get(id).fields()) {
                    reach(readValue(field), field.isOfJdk() ? object.holder() : field.name());
                }
            }
        }
        return classNames.get(classId);
    }

    private ByteBuffer skip(int bytes) {
        return in.position(in.position() + bytes);
    }
}
