package coterie.replication;

import coterie.cluster.shard.CorruptKeys;
import coterie.cluster.status.StrongStatus;
import coterie.ring.Key;

/**
 * What the core needs from a shard's strong keys. Both kinds of key share a disk, so one scrub
 * finds their corruption, and one command accepts their loss.
 */
public interface StrongKeyDamage {

    void repairCorruptRegister(Key key);

    CorruptKeys lostRegisters();

    StrongStatus status();
}
