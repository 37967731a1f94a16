package coterie.replication.strong;

import coterie.replication.register.Electorate;
import coterie.replication.shard.ShardContext;
import coterie.ring.Key;
import coterie.ring.PartitionId;
import coterie.ring.PreferenceList;
import coterie.ring.Undertaking;
import coterie.ring.Undertaking.Step;
import java.util.List;

/** Who keeps strong keys. */
final class StrongKeySpace {

    /** So many primaries has each strong key, or all members where there are fewer. */
    static final int COPIES = 3;

    private StrongKeySpace() {}

    static Electorate electorate(ShardContext shard, Key key) {
        return electorate(shard, shard.rings().partitionOf(key));
    }

    static Electorate electorate(ShardContext shard, PartitionId partition) {
        return new Electorate(
                lists(shard, partition).stream().map(PreferenceList::primaries).toList());
    }

    /** First stands the list that is, then the one to come, whichever of them reads go by. */
    static List<PreferenceList> lists(ShardContext shard, PartitionId partition) {
        List<PreferenceList> lists = shard.rings().topology().writeLists(partition, COPIES);
        Undertaking change = shard.rings().agreed().membership().undertaking();
        boolean isSwitching = change != null && change.step() == Step.SWITCH;
        return isSwitching ? lists.reversed() : lists;
    }
}
