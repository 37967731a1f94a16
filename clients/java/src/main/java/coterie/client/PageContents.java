package coterie.client;

import java.io.Serializable;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * The list in a page, with what the page may have missed. More components in the public records
 * would break callers' record patterns.
 */
final class PageContents<T> extends AbstractList<T> implements Serializable {

    private static final long serialVersionUID = 1L;

    final ArrayList<String> missingRegions = new ArrayList<>();
    boolean isPartial;

    private final ArrayList<Supplier<T>> entries = new ArrayList<>();

    private record Decoded<T>(T value) implements Supplier<T>, Serializable {
        @Override
        public T get() {
            return value;
        }
    }

    /** Defers a failure until its entry is accessed, so that the rest of the page is readable. */
    void addDecoded(Supplier<T> decode) {
        try {
            add(decode.get());
        } catch (RuntimeException e) {
            entries.add(() -> {
                throw e;
            });
        }
    }

    @Override
    public T get(int index) {
        return entries.get(index).get();
    }

    @Override
    public int size() {
        return entries.size();
    }

    @Override
    public void add(int index, T entry) {
        entries.add(index, new Decoded<>(entry));
    }

    @Override
    public T set(int index, T entry) {
        return entries.set(index, new Decoded<>(entry)).get();
    }

    @Override
    public T remove(int index) {
        return entries.remove(index).get();
    }

    static boolean isPartial(List<?> list) {
        return list instanceof PageContents<?> contents && contents.isPartial;
    }

    static List<String> missingRegions(List<?> list) {
        return list instanceof PageContents<?> contents
                ? List.copyOf(contents.missingRegions)
                : List.of();
    }
}
