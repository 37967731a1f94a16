package coterie.benchmarks.quorums;

/** The scenario, quorum setting and workload of one iteration of {@link QuorumBenchmark}. */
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
