package coterie.client;

import java.util.ArrayList;
import java.util.List;

/**
 * The list in a page, with what the page may have missed. More components in the public records
 * would break callers' record patterns.
 */
final class PageContents<T> extends ArrayList<T> {

    private static final long serialVersionUID = 1L;

    final ArrayList<String> missingRegions = new ArrayList<>();
    boolean isPartial;

    static boolean isPartial(List<?> list) {
        return list instanceof PageContents<?> contents && contents.isPartial;
    }

    static List<String> missingRegions(List<?> list) {
        return list instanceof PageContents<?> contents
                ? List.copyOf(contents.missingRegions)
                : List.of();
    }
}
