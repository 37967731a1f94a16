package coterie.benchmarks.growth;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.Quorums;

/** The request types that the growth benchmark measures, all with N = 3. */
enum GrowthRequest {
    READ_ONE("read, R = 1", ClientOperation.Kind.READ, Quorums.Setting.r, 1),
    READ_QUORUM("read, R = 2", ClientOperation.Kind.READ, Quorums.Setting.r, 2),
    WRITE_QUORUM("write, W = 2", ClientOperation.Kind.WRITE, Quorums.Setting.w, 2);

    private final String label;
    private final ClientOperation.Kind kind;
    private final Quorums.Setting setting;
    private final int required;

    GrowthRequest(String label, ClientOperation.Kind kind, Quorums.Setting setting, int required) {
        this.label = label;
        this.kind = kind;
        this.setting = setting;
        this.required = required;
    }

    String label() {
        return label;
    }

    ClientOperation.Kind kind() {
        return kind;
    }

    Quorums quorums() {
        return Quorums.DEFAULTS.with(setting, Integer.toString(required));
    }
}
