package coterie.storage;

/**
 * A request for one bounded step through a table. A byte limit ends the step only after its first
 * row, so that every step makes progress.
 *
 * @param <P> the result
 */
public sealed interface TableScan<P>
        permits Scan, CellScan, TombstoneScan, HintScan, Listing, CellListing {}
