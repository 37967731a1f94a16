package coterie.text;

import java.util.List;

/** Finds the known name that is closest to a misspelt one. */
public final class NameSuggester {

    private NameSuggester() {}

    /** The name with the smallest Levenshtein distance from the input. */
    public static String nearest(String input, List<String> names) {
        String nearest = names.getFirst();
        int minDistance = Integer.MAX_VALUE;
        for (String name : names) {
            int distance = distance(input, name);
            if (distance < minDistance) {
                minDistance = distance;
                nearest = name;
            }
        }
        return nearest;
    }

    /** The number of characters to insert, delete or replace. */
    public static int distance(String source, String target) {
        int[] previousRow = new int[target.length() + 1];
        for (int j = 0; j <= target.length(); j++) {
            previousRow[j] = j;
        }
        for (int i = 1; i <= source.length(); i++) {
            int[] row = new int[target.length() + 1];
            row[0] = i;
            for (int j = 1; j <= target.length(); j++) {
                int substitutionCost =
                        previousRow[j - 1] + (source.charAt(i - 1) == target.charAt(j - 1) ? 0 : 1);
                row[j] = Math.min(substitutionCost, 1 + Math.min(previousRow[j], row[j - 1]));
            }
            previousRow = row;
        }
        return previousRow[target.length()];
    }
}
