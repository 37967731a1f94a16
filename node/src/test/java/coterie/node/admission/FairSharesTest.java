package coterie.node.admission;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class FairSharesTest {

    @Test
    void callerThatNamesEverNewBucketsCannotFillTheHeap() {
        FairShares shares = new FairShares(2, _ -> {}, 0);
        for (int i = 0; i < 10 * FairShares.MAX_NEW_BUCKETS; i++) {
            Ticket ticket = new Ticket(1, Work.REQUEST, 1, false);
            shares.admit(ticket, "caller", "b" + i, Lane.READ, 1, 0);
            shares.end(ticket, Work.REQUEST, 0);
        }

        assertThat(shares.bucketCount()).isLessThanOrEqualTo(2 * FairShares.MAX_NEW_BUCKETS);
    }
}
