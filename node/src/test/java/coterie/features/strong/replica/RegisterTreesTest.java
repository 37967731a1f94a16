package coterie.features.strong.replica;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cluster.environment.ShardDependencies;
import coterie.cluster.message.PeerReply;
import coterie.cluster.shard.ShardContext;
import coterie.features.strong.RegisterSearch;
import coterie.features.strong.register.RegisterReply;
import coterie.features.strong.register.RegisterRequest;
import coterie.replication.LoneShard;
import coterie.replication.ShardFixture;
import coterie.ring.PartitionId;
import coterie.storage.StorageEngine;
import coterie.storage.merkle.TreeView;
import coterie.storage.merkle.VersionDigest;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A tree that awaits its rebuild looks empty, which must not confirm any replica. */
class RegisterTreesTest {
    private static final PartitionId PARTITION = PartitionId.of(0);

    private final LoneShard n1 = new LoneShard(3);

    @SuppressWarnings("unchecked") // the last parameter of readTreeNode
    private ShardContext withEmptyTrees(boolean areTrusted) {
        TreeView view = new TreeView(1, areTrusted, VersionDigest.NONE, List.of(), 0, false, false);
        StorageEngine engine =
                (StorageEngine)
                        Proxy.newProxyInstance(
                                StorageEngine.class.getClassLoader(),
                                new Class<?>[] {StorageEngine.class},
                                (_, method, arguments) -> {
                                    if (!method.getName().equals("readTreeNode")) {
                                        return method.invoke(n1.engine, arguments);
                                    }
                                    ((Consumer<TreeView>) arguments[arguments.length - 1])
                                            .accept(view);
                                    return null;
                                });
        return new ShardContext(
                n1.fixture.n1().node(),
                n1.context.settings(),
                new ShardDependencies(Runnable::run, n1.context.environment(), engine, _ -> {}),
                n1.context.rings(),
                n1.context.budget(),
                List.of(),
                0);
    }

    @ParameterizedTest
    @CsvSource({"true, COMPLETE", "false, NOT_COMPARABLE"})
    void searchIsCompleteOnlyInATrustedTree(boolean isTrusted, RegisterSearch.Outcome expected) {
        ShardContext shard = withEmptyTrees(isTrusted);
        List<RegisterSearch.Outcome> outcomes = new ArrayList<>();

        new RegisterSearch(
                        shard,
                        new RegisterTrees(shard, _ -> {}),
                        PARTITION,
                        ShardFixture.N2,
                        (_, next) -> next.accept(true),
                        outcomes::add)
                .start();
        n1.settle();

        assertThat(outcomes).containsExactly(expected);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void peerLearnsWhetherTheTreeIsTrusted(boolean isTrusted) {
        List<PeerReply> replies = new ArrayList<>();

        new RegisterTrees(withEmptyTrees(isTrusted), _ -> {})
                .serve(
                        new RegisterRequest.TreeNode(1, n1.context.epoch(), PARTITION, 0, 0),
                        false,
                        replies::add);

        assertThat(((RegisterReply.Digests) replies.getFirst()).isTrusted()).isEqualTo(isTrusted);
    }
}
