package coterie.cli.admin;

import coterie.cli.api.ApiClient;
import coterie.cli.api.MemberClients;
import coterie.cli.api.Polling;
import coterie.cli.api.ProblemException;
import coterie.cli.api.TargetCluster;
import coterie.cli.command.Subcommand;
import coterie.cli.options.ClientOptions;
import coterie.cli.output.StandardOutput;
import coterie.document.ClusterDocument.Member;
import coterie.features.strong.lock.FencingFloor;
import coterie.http.protocol.Json;
import java.util.Map;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "fencing-floor",
        description = {
            "Shows or raises the number that all new fencing tokens exceed.",
            "Raise it before locks move here. Restores and 'import-all' do so themselves."
        },
        footer = "coterie fencing-floor --raise",
        mixinStandardHelpOptions = true)
public final class FencingFloorCommand implements Subcommand {

    @Mixin private final ClientOptions client = new ClientOptions();

    @Option(
            names = "--raise",
            description =
                    "raise it above the tokens of earlier clusters, and wait until every member"
                            + " has it; tokens then need 64 bits")
    private boolean raises;

    @Override
    public Integer call() {
        ApiClient api = client.client();
        MemberClients members = client.memberClients(api);
        long floor = TargetCluster.fencingFloorOf(api);
        if (raises) {
            floor = FencingFloor.after(floor, System.currentTimeMillis());
            api.request(
                            "POST",
                            TargetCluster.FLOOR_PATH,
                            Map.of(),
                            Json.bytes(Map.of("floor", floor)))
                    .requireSuccess();
            for (Member member : api.status().members()) {
                awaitFloor(members, member, floor);
            }
        }
        try (StandardOutput console = new StandardOutput()) {
            console.line(Long.toString(floor));
        }
        return 0;
    }

    private static void awaitFloor(MemberClients members, Member member, long floor) {
        if (member.reachable()) {
            ApiClient node =
                    members.connect(member.id(), Objects.requireNonNullElse(member.http(), ""));
            if (Polling.until(Polling.LIMIT, () -> TargetCluster.fencingFloorOf(node) >= floor)) {
                return;
            }
        }
        throw new ProblemException(
                "partial: the floor is now %s, but %s has not confirmed it"
                        .formatted(floor, member.id()));
    }
}
