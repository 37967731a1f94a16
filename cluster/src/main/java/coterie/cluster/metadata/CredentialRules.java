package coterie.cluster.metadata;

import static coterie.cluster.metadata.ClusterMetadata.MAX_CREDENTIALS;
import static coterie.cluster.metadata.CommandResult.accepted;

import coterie.ring.RingChangeResult.Reason;
import java.util.SortedMap;
import java.util.TreeMap;

/** How commands add and revoke access tokens. */
record CredentialRules(ClusterMetadata state) {

    CommandResult add(Credential credential) {
        SortedMap<String, Credential> updated = new TreeMap<>(state.credentials());
        if (updated.put(credential.name(), credential) != null) {
            return state.conflict("the name '" + credential.name() + "' is taken; revoke it first");
        }
        return updated.size() > MAX_CREDENTIALS
                ? state.conflict("there are " + MAX_CREDENTIALS + " tokens, which is the limit")
                : with(updated);
    }

    CommandResult revoke(String name) {
        SortedMap<String, Credential> updated = new TreeMap<>(state.credentials());
        return updated.remove(name) == null
                ? state.rejected(Reason.UNKNOWN_MEMBER, "there is no token '" + name + "'")
                : with(updated);
    }

    /**
     * Requires that an admin credential remains, so administrators cannot be locked out and access
     * control cannot turn off.
     */
    private CommandResult with(SortedMap<String, Credential> next) {
        if (next.values().stream()
                .noneMatch(credential -> credential.allows(Grant.Role.ADMIN, Grant.ALL))) {
            return state.conflict(
                    "no token would have the role admin:*; create such a token first");
        }
        return accepted(state.changed(copy -> copy.credentials = next));
    }
}
