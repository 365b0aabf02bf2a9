/**
 * The engine of {@code freno change} and of the Java client's {@code ChunkedJob}. The exported packages are for those
 * two, and can change in any release. {@code java.sql} is optional, because a client that only asks freno needs none.
 */
module dev.freno.change {
    requires static transitive java.sql;
    requires static org.jspecify;

    exports dev.freno.change;
    exports dev.freno.change.checkpoint;
    exports dev.freno.change.count;
    exports dev.freno.change.dryrun;
    exports dev.freno.change.guard;
    exports dev.freno.change.plan;
    exports dev.freno.change.run;
    exports dev.freno.change.script;
    exports dev.freno.change.session;
    exports dev.freno.change.sql;
    exports dev.freno.change.table;
    exports dev.freno.change.task;
}
