package coterie.cli.output;

import static org.assertj.core.api.Assertions.assertThat;

import coterie.cli.api.AdminDocuments;
import coterie.document.ChangeDocument.InProgress;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class ProgressTextTest {

    private static InProgress json(String text) {
        return AdminDocuments.read(
                text.replace('\'', '"').getBytes(StandardCharsets.UTF_8), InProgress.class);
    }

    @Test
    void copyingStepShowsProgressBar() {
        assertThat(
                        ProgressText.of(
                                json(
                                        "{'kind':'replace','member':'n2','by':'n5','step':'begin',"
                                                + "'cancelled':false,'progress':{'copiesTotal':40,"
                                                + "'copiesLeft':20,'keys':1234,'bytes':3145728,"
                                                + "'secondsLeft':200}}")))
                .isEqualTo(
                        "replace n2 by n5: begin [############............] 50 %, 1234 keys, 3.0"
                                + " MiB, about 3 min left");
    }

    @Test
    void switchStepShowsNoProgressBar() {
        InProgress change =
                json(
                        "{'kind':'leave','member':'n2','step':'switch','cancelled':false,"
                                + "'progress':{'copiesTotal':40,'copiesLeft':0,'handoversLeft':3,"
                                + "'secondsLeft':0}}");
        assertThat(ProgressText.of(change))
                .isEqualTo("leave n2: switch, all copies are made, 3 to hand over");
        assertThat(ProgressText.percent(change)).isEqualTo(-1);
    }

    @Test
    void blockedChangeShowsUnreachableMembersAndAdvice() {
        assertThat(
                        ProgressText.of(
                                json(
                                        "{'kind':'join','member':'n4','step':'begin',"
                                                + "'progress':null,'waitsFor':[{'member':'n4',"
                                                + "'to':'copy','silentSeconds':75},{'member':'n2',"
                                                + "'to':'hand-over','silentSeconds':300}]}")))
                .isEqualTo(
                        "join n4: begin; waits for n4 to copy (unreachable for 75 s), n2 to hand"
                                + " over (unreachable for 5 min): restart it, or cancel the change with"
                                + " './coterie cancel'");
    }

    @Test
    void blockedChangeNamesTheMembersThatItCanContinueWithout() {
        InProgress change =
                json(
                        "{'kind':'remove','member':'n7','step':'begin','waitsFor':["
                                + "{'member':'n1','to':'compare','optional':true},"
                                + "{'member':'n2','to':'copy'},"
                                + "{'member':'n9','to':'copy','optional':true}]}");
        assertThat(ProgressText.of(change)).contains("'./coterie continue --without n1,n9'");
    }

    @Test
    void blockedChangeNamesADiskFault() {
        InProgress change =
                json(
                        "{'kind':'leave','member':'n4','step':'begin','waitsFor':[{'member':'n1',"
                                + "'to':'compare','silentSeconds':0,'health':'disk-hung'}]}");
        assertThat(ProgressText.of(change)).contains("waits for n1 to compare (disk hung)");
    }

    @Test
    void unknownProgressIsOmitted() {
        InProgress change = json("{'kind':'leave','member':'n2','step':'begin','cancelled':true}");
        assertThat(ProgressText.of(change)).isEqualTo("leave n2: begin (undone)");
        assertThat(ProgressText.percent(change)).isEqualTo(-1);
        assertThat(
                        ProgressText.percent(
                                json(
                                        "{'step':'begin','progress':{'copiesTotal':0,'copiesLeft':0}}")))
                .isEqualTo(-1);
    }

    @Test
    void sizesAndDurationsUseCompactUnits() {
        assertThat(PlanText.formatBytes(0)).isEqualTo("0 bytes");
        assertThat(PlanText.formatBytes(1023)).isEqualTo("1023 bytes");
        assertThat(PlanText.formatBytes(Long.MAX_VALUE)).isEqualTo("8.0 EiB");
        assertThat(PlanText.formatSeconds(119)).isEqualTo("119 s");
        assertThat(PlanText.formatSeconds(7_199)).isEqualTo("119 min");
        assertThat(PlanText.formatSeconds(7_200)).isEqualTo("2 h");
    }
}
