package coterie.benchmarks.load.workload;

import java.util.List;

/**
 * The load settings that may differ between the compared configurations of a load test.
 *
 * @param name its name in reports
 * @param clients the number of clients, each with one request in flight
 * @param rate requests per second of all clients together, or 0 for a closed loop
 */
public record Variant(
        String name,
        Mix mix,
        KeyDistribution.Name distribution,
        int clients,
        double rate,
        ConsistencySettings quorums) {

    /**
     * @throws IllegalArgumentException if there is no client, or the rate is below 0
     */
    public Variant {
        if (clients < 1) {
            throw new IllegalArgumentException("there must be at least 1 client, not " + clients);
        }
        if (!(rate >= 0)) {
            throw new IllegalArgumentException("a rate must be at least 0, not " + rate);
        }
    }

    /**
     * Returns a copy of this variant for each override, such as {@code r=1,w=3}, or just this
     * variant if there are none.
     */
    public List<Variant> variantsFor(List<String> overrides) {
        return overrides.isEmpty() ? List.of(this) : overrides.stream().map(this::with).toList();
    }

    private Variant with(String settings) {
        Variant changed = this;
        for (String setting : settings.split(",", -1)) {
            int equals = setting.indexOf('=');
            if (equals < 1) {
                throw new IllegalArgumentException(
                        "a setting to compare must be NAME=VALUE, not '" + setting + "'");
            }
            changed =
                    changed.with(
                            setting.substring(0, equals).strip(),
                            setting.substring(equals + 1).strip());
        }
        return changed.withName(settings);
    }

    private Variant with(String setting, String value) {
        return switch (setting) {
            case "mix" ->
                    new Variant(name, Mix.valueOf(value), distribution, clients, rate, quorums);
            case "distribution" ->
                    new Variant(
                            name, mix, KeyDistribution.Name.valueOf(value), clients, rate, quorums);
            case "clients" ->
                    new Variant(name, mix, distribution, Integer.parseInt(value), rate, quorums);
            case "rate" ->
                    new Variant(
                            name, mix, distribution, clients, Double.parseDouble(value), quorums);
            case "n", "r", "w", "quorum" ->
                    with(quorums.with(ConsistencySettings.Setting.valueOf(setting), value));
            case "strong" -> with(quorums.withStrong(parseBoolean(value)));
            default ->
                    throw new IllegalArgumentException(
                            "a setting to compare is one of [n, r, w, quorum, mix,"
                                    + " distribution, clients, rate, strong], not '"
                                    + setting
                                    + "'");
        };
    }

    private static boolean parseBoolean(String value) {
        if (!value.matches("true|false")) {
            throw new IllegalArgumentException("strong is true or false, not '" + value + "'");
        }
        return value.equals("true");
    }

    public Variant with(ConsistencySettings newQuorums) {
        return new Variant(name, mix, distribution, clients, rate, newQuorums);
    }

    private Variant withName(String newName) {
        return new Variant(newName, mix, distribution, clients, rate, quorums);
    }
}
