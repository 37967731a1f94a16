package coterie.text;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import org.apache.commons.text.similarity.LevenshteinDistance;

/** Finds the known name that is closest to a misspelt one. */
public final class NameSuggester {

    private NameSuggester() {}

    /** The name with the smallest Levenshtein distance from the input. */
    public static String nearest(String input, List<String> names) {
        return Collections.min(names, Comparator.comparingInt(name -> distance(input, name)));
    }

    /** The number of characters to insert, delete or replace. */
    public static int distance(String source, String target) {
        return LevenshteinDistance.getDefaultInstance().apply(source, target);
    }
}
