package coterie.cluster.transport;

/**
 * A version of the peer protocol. Nodes with the same major version are compatible, and use the
 * lower of their minor versions. Different major versions are incompatible.
 *
 * @param major 0 to 65,535
 * @param minor 0 to 65,535
 */
record ProtocolVersion(int major, int minor) {

    /** The version that this build implements. */
    static final ProtocolVersion CURRENT = new ProtocolVersion(1, 0);

    boolean isCompatibleWith(ProtocolVersion other) {
        return major == other.major;
    }

    @Override
    public String toString() {
        return major + "." + minor;
    }
}
