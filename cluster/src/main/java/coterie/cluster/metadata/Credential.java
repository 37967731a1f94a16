package coterie.cluster.metadata;

import coterie.ring.Key;
import coterie.storage.binary.Input;
import coterie.storage.binary.MalformedException;
import coterie.storage.binary.Output;
import java.util.ArrayList;
import java.util.List;

/**
 * A named identity that may access the cluster, with its grants.
 *
 * @param hash the hash of its access token; empty if a client certificate with this common name
 *     identifies it, and for {@link #ANONYMOUS}
 */
public record Credential(String name, String hash, List<Grant> grants) {

    /** The credential name for requests with neither an access token nor a known certificate. */
    public static final String ANONYMOUS = "anonymous";

    public static final int MAX_GRANTS = 16;

    public Credential {
        grants = List.copyOf(grants);
        if (!Key.isValidName(name)) {
            throw new IllegalArgumentException(
                    "the name '"
                            + name
                            + "' is not 1 to "
                            + Key.MAX_BUCKET_LENGTH
                            + " of A-Za-z0-9._-");
        }
        if (grants.isEmpty() || grants.size() > MAX_GRANTS) {
            throw new IllegalArgumentException(
                    "there are " + grants.size() + " roles, but must be 1 to " + MAX_GRANTS);
        }
    }

    public boolean allows(Grant.Role role, String bucket) {
        for (Grant grant : grants) {
            if (grant.allows(role, bucket)) {
                return true;
            }
        }
        return false;
    }

    void encode(Output out) {
        out.text(name);
        out.text(hash);
        out.varint(grants.size());
        grants.forEach(grant -> out.text(grant.toString()));
    }

    static Credential decode(Input in) throws MalformedException {
        String name = in.text();
        String hash = in.text();
        List<Grant> grants = new ArrayList<>();
        for (int remaining = in.count(1); remaining > 0; remaining--) {
            grants.add(Grant.parse(in.text()));
        }
        return new Credential(name, hash, grants);
    }

    /** Omits the hash, because the result is logged. */
    @Override
    public String toString() {
        return name + " " + grants;
    }
}
