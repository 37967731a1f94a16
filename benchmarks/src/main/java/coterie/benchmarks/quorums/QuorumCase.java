package coterie.benchmarks.quorums;

/** What one iteration of {@link QuorumBenchmark} measures. */
record QuorumCase(Scenario scenario, QuorumSetting setting, QuorumWorkload workload) {

    /** Parses the result of {@link #encode}. */
    static QuorumCase parse(String text) {
        String[] fields = text.split(":", -1);
        return new QuorumCase(
                Scenario.valueOf(fields[0]),
                QuorumSetting.parse(fields[1]),
                QuorumWorkload.valueOf(fields[2]));
    }

    String encode() {
        return scenario + ":" + setting.label() + ":" + workload;
    }
}
