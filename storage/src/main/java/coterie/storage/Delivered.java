package coterie.storage;

/**
 * An update that removes a hint after its target has durably stored it. A hint that has changed
 * since it was sent is kept and sent again. A corrupt hint is removed, and a pending repair ({@link
 * Owed}) is recorded.
 *
 * @param expected the version that was sent
 */
public record Delivered(Expected expected) implements Update {

    @Override
    public Change apply(Held held, DotSource dots) {
        return switch (held) {
            case Held.Found found when !expected.is(found.record()) -> Change.Differs.DIFFERS;
            case Held.Found _, Held.Missing _, Held.Damaged _ -> Change.Remove.REMOVE;
        };
    }

    @Override
    public boolean mayUseReserve() {
        return true;
    }
}
