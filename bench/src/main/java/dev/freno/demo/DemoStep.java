package dev.freno.demo;

import dev.freno.bench.workers.Gate;

/** The three runs of the demo, in their order. */
enum DemoStep {
    WITHOUT_FRENO(Gate.NONE, "Without freno", "the workers write as fast as they can"),
    PLAIN_CHECKS(Gate.PLAIN, "With plain checks", "all workers write until the lag passes the threshold"),
    TURNS(Gate.TURNS, "With turns", "freno admits only as many chunks as the replica can apply");

    final Gate gate;
    final String title;
    final String explanation;

    DemoStep(Gate gate, String title, String explanation) {
        this.gate = gate;
        this.title = title;
        this.explanation = explanation;
    }
}
