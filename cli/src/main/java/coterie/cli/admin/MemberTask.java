package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.ProblemException;
import coterie.cli.api.RequestException;
import coterie.cli.options.ClientOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/** Maintenance that a command performs on one member after another. */
interface MemberTask {

    void run(String id, ApiClient node) throws InterruptedException;

    /**
     * Continues past members that fail, and then throws.
     *
     * @param ids the members, or none for all
     * @param failure completes the sentence "these members …"
     */
    static void runOnEach(ClientOptions client, List<String> ids, String failure, MemberTask task)
            throws InterruptedException {
        ApiClient api = client.client();
        SortedMap<String, String> members = api.memberAddresses();
        for (String id : ids) {
            if (!members.containsKey(id)) {
                throw new ProblemException(
                        "not-found: '%s' is not one of the members %s"
                                .formatted(id, members.keySet()));
            }
        }
        if (!ids.isEmpty()) {
            members.keySet().retainAll(ids);
        }
        MemberClients clients = client.memberClients(api);
        List<String> failed = new ArrayList<>();
        for (Map.Entry<String, String> member : members.entrySet()) {
            String id = member.getKey();
            try {
                task.run(id, clients.connect(id, member.getValue()));
            } catch (RequestException e) {
                if (e.isAccessDenied()) {
                    throw e;
                }
                System.err.println(e.describe());
                failed.add(id);
            }
        }
        if (!failed.isEmpty()) {
            throw new ProblemException(
                    "incomplete: these members " + failure + ": " + String.join(", ", failed));
        }
    }
}
