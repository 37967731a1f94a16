package coterie.security;

import coterie.cluster.metadata.ClusterMetadata;
import coterie.cluster.metadata.Credential;
import java.util.Comparator;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Maps a holder's name to its tokens. The token of the Nth rotation is stored as a credential of
 * its own, {@code NAME.rotated.N}. Two tokens can therefore be valid while clients change over.
 */
public final class TokenRotation {

    private static final String INFIX = ".rotated.";
    private static final Pattern ROTATED =
            Pattern.compile("(.+)" + Pattern.quote(INFIX) + "([1-9][0-9]{0,8})");

    private TokenRotation() {}

    /** Returns the credential with the rotation suffix removed from its name. */
    public static Credential withoutRotationSuffix(Credential stored) {
        int generation = generation(stored);
        if (generation == 0) {
            return stored;
        }
        String holder = stored.name().substring(0, stored.name().lastIndexOf(INFIX));
        return new Credential(holder, stored.hash(), stored.grants());
    }

    /** The credentials of a holder, or the one stored under this name, oldest first. */
    public static List<Credential> credentialsOf(String name, ClusterMetadata state) {
        return state.credentials().values().stream()
                .filter(credential ->
                        credential.name().equals(name)
                                || withoutRotationSuffix(credential).name().equals(name))
                .sorted(Comparator.comparingInt(TokenRotation::generation))
                .toList();
    }

    /** The name under which the successor of a token is stored. */
    public static String nextName(Credential newest) {
        return withoutRotationSuffix(newest).name() + INFIX + (generation(newest) + 1);
    }

    private static int generation(Credential stored) {
        if (stored.hash().isEmpty() || !stored.name().contains(INFIX)) {
            return 0;
        }
        Matcher rotated = ROTATED.matcher(stored.name());
        return rotated.matches() ? Integer.parseInt(rotated.group(2)) : 0;
    }
}
