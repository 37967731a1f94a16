package coterie.consensus.paxos;

import coterie.consensus.Entry;
import coterie.consensus.LogSlot;

/**
 * An entry that an acceptor has accepted, with its slot and ballot. An entry is chosen once a
 * majority of the slot's voters has accepted it in the same ballot.
 */
public record Vote(LogSlot slot, Ballot ballot, Entry entry) {}
