package coterie.http.keys;

/**
 * The rendered response to a read.
 *
 * @param isUnchanged whether the client already has this state, so that a watch keeps waiting
 * @param send must run on the exchange's event loop
 */
record PreparedResponse(boolean isUnchanged, Runnable send) {}
