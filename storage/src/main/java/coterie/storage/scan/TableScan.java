package coterie.storage.scan;

/**
 * A request for one page of a table. A byte limit ends a page only after its first row, so that
 * every scan makes progress.
 *
 * @param <P> the result type
 */
public sealed interface TableScan<P>
        permits Scan,
                RegisterRowScan,
                RegisterLookup,
                TombstoneScan,
                PurgeLookup,
                FoldScan,
                ExpiryScan,
                HintScan,
                Listing,
                RegisterListing,
                Listing.Merged,
                RangeScan,
                ChangeScan,
                StampScan,
                ScrubScan {}
