package coterie.benchmarks.growth;

import coterie.benchmarks.load.ClientOperation;
import coterie.benchmarks.load.ConsistencySettings;

/** The request types that the growth benchmark measures, all with N = 3. */
enum GrowthRequest {
    READ_ONE("read, R = 1", ClientOperation.Kind.READ, ConsistencySettings.Setting.r, 1),
    READ_QUORUM("read, R = 2", ClientOperation.Kind.READ, ConsistencySettings.Setting.r, 2),
    WRITE_QUORUM("write, W = 2", ClientOperation.Kind.WRITE, ConsistencySettings.Setting.w, 2);

    private final String label;
    private final ClientOperation.Kind kind;
    private final ConsistencySettings.Setting setting;
    private final int required;

    GrowthRequest(
            String label,
            ClientOperation.Kind kind,
            ConsistencySettings.Setting setting,
            int required) {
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

    ConsistencySettings quorums() {
        return ConsistencySettings.DEFAULTS.with(setting, Integer.toString(required));
    }
}
