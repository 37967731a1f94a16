package coterie.replication.strong;

import coterie.storage.CellUpdate;
import coterie.storage.Cells;

/**
 * Gives a partition the id of the disk on which it is, unless it has one. It returns the one that
 * it has then.
 *
 * @param id drawn at random
 * @param isAnother whether all is to be forgotten that was known under another id
 */
record TakeDisk(long id, boolean isAnother) implements CellUpdate<Long> {

    @Override
    public Long apply(Cells cells) {
        OwnCell before = OwnCell.of(cells.own());
        if (before != null && !isAnother) {
            return before.disk();
        }
        new OwnCell(id, null).putTo(cells);
        return id;
    }

    @Override
    public long sizeBytes() {
        return 0;
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
