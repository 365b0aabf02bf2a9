package dev.freno.bench.users;

import dev.freno.lab.ChildProcess;

/** A contender's job, which runs in the background until it is closed or has changed all rows. */
interface RunningJob extends AutoCloseable {
    /** Stands for the job in a run of the application alone. */
    RunningJob NONE = new RunningJob() {
        @Override
        public void requireRunning() {}

        @Override
        public void close() {}
    };

    /** Throws an {@link IllegalStateException} with the job's output if the job has ended. */
    void requireRunning();

    /** Stops the job, and waits until it has ended. */
    @Override
    void close();

    static RunningJob ofProcess(ChildProcess process) {
        return new RunningJob() {
            @Override
            public void requireRunning() {
                if (!process.isAlive()) {
                    throw endedEarly(process.logTail());
                }
            }

            @Override
            public void close() {
                process.stop();
            }
        };
    }

    static IllegalStateException endedEarly(String output) {
        return new IllegalStateException(
                "The job has ended before the measurement. If it has changed all rows, raise --rows.\n" + output);
    }
}
