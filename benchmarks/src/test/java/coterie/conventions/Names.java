package coterie.conventions;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Resolves the names of packages, types and their members, as comments write them. */
final class Names {
    private static final Pattern TYPE_AND_MEMBERS =
            Pattern.compile("((?:[a-z]\\w*\\.)*)([A-Z]\\w*)?((?:[.#]\\w+)*)");

    /** The sources that declare a type, by its simple name and by its qualified name. */
    private final Map<String, List<CommentedSource>> declarations = new HashMap<>();

    private final Set<String> packages = new HashSet<>();
    private final Set<String> words = new HashSet<>();

    Names(List<CommentedSource> sources) {
        for (CommentedSource source : sources) {
            packages.add(source.packageName() + ".");
            words.addAll(source.words());
            for (String type : source.types()) {
                for (String name : List.of(type, source.packageName() + "." + type)) {
                    declarations.computeIfAbsent(name, _ -> new ArrayList<>()).add(source);
                }
            }
        }
    }

    /**
     * Whether a name in a comment exists. A type that Coterie does not declare, such as a
     * library's, counts if any code uses its name. A member counts if the file of its type does.
     *
     * @param isLink whether the name must also be in scope, for Javadoc and editors to follow it
     */
    boolean exists(String name, CommentedSource from, boolean isLink) {
        Matcher parts = TYPE_AND_MEMBERS.matcher(name);
        if (!parts.matches()) {
            return !name.matches("coterie\\.[a-z.]+")
                    || packages.stream().anyMatch(known -> known.startsWith(name + "."));
        }
        String qualifier = parts.group(1);
        String type = parts.group(2);
        List<String> members =
                parts.group(3).isEmpty()
                        ? List.of()
                        : List.of(parts.group(3).substring(1).split("[.#]", -1));
        if (type == null) {
            return !isLink || from.words().containsAll(members);
        }
        List<CommentedSource> owners = declarations.get(qualifier + type);
        if (owners == null) {
            return qualifier.isEmpty() ? words.contains(type) : !qualifier.startsWith("coterie.");
        }
        boolean isInScope =
                !qualifier.isEmpty()
                        || from.words().contains(type)
                        || declarations.containsKey(from.packageName() + "." + type);
        return (isInScope || !isLink)
                && owners.stream().anyMatch(owner -> owner.words().containsAll(members));
    }
}
