package coterie.cluster.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import coterie.cluster.bucket.BucketProperties;
import coterie.ring.Epoch;
import coterie.ring.Member;
import coterie.ring.NodeId;
import coterie.ring.Ring;
import coterie.ring.property.Gen;
import coterie.ring.property.Property;
import coterie.storage.binary.MalformedException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GrantTest {

    @Test
    void patternMatchesLikeTheEquivalentRegularExpression() {
        Gen<List<String>> pairs =
                Gen.texts("ab*", 1, 6)
                        .flatMap(pattern ->
                                Gen.texts("ab", 1, 7).map(bucket -> List.of(pattern, bucket)));
        Property.forAll(
                20_000,
                pairs,
                pair -> {
                    Grant grant = Grant.parse("write:" + pair.getFirst());
                    assertThat(grant.allows(Grant.Role.READ, pair.getLast()))
                            .isEqualTo(pair.getLast().matches(pair.getFirst().replace("*", ".*")));
                    assertThat(grant.allows(Grant.Role.READ, Grant.ALL))
                            .isEqualTo(pair.getFirst().matches("\\*+"));
                    assertThat(grant.allows(Grant.Role.ADMIN, pair.getLast())).isFalse();
                });
    }

    @Test
    void credentialsAreLimitedAndSurviveOtherCommandsAndEncoding() throws MalformedException {
        ClusterMetadata state =
                ClusterMetadata.initial(Ring.initial(List.of(Member.of(new NodeId("n1"))), 4));
        for (int i = 0; i <= ClusterMetadata.MAX_CREDENTIALS; i++) {
            Command add =
                    new Command.AddCredential(
                            new Credential("c" + i, "hash", List.of(Grant.parse("admin"))));
            state = state.apply(MetadataCodec.decodeCommand(MetadataCodec.encode(add))).state();
        }
        for (Command other :
                List.of(
                        new Command.SetStrongCopies(3),
                        new Command.NewGeneration(new Epoch(9)),
                        new Command.SetBucket("b", BucketProperties.DEFAULT))) {
            state = state.apply(other).state();
        }

        assertThat(state.credentials()).hasSize(ClusterMetadata.MAX_CREDENTIALS);
        assertThat(MetadataCodec.decodeState(MetadataCodec.encode(state))).isEqualTo(state);
    }

    @Test
    void aPatternMayEndInAnAtSign() {
        assertThat(Grant.parse("read:o*@").allows(Grant.Role.READ, "orders@")).isTrue();
        assertThat(Grant.parse("read:o*@").allows(Grant.Role.READ, "orders")).isFalse();
        assertThat(Grant.parse("read:orders").allows(Grant.Role.READ, "orders@")).isFalse();
        assertThatThrownBy(() -> Grant.parse("read:a@b")).hasMessageContaining("a@b");
    }

    @ParameterizedTest
    @CsvSource({
        "read, read",
        "write, read write",
        "admin, read write admin backup",
        "backup, backup"
    })
    void aRoleIncludesExactlyTheseRoles(String role, String included) {
        assertThat(Grant.Role.values())
                .filteredOn(required -> Grant.parse(role).allows(required, Grant.ALL))
                .extracting(Grant.Role::toString)
                .containsExactly(included.split(" ", -1));
    }
}
