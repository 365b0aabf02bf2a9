/**
 * The Java client for freno, which needs no third-party library. The optional modules {@code java.sql} and Micrometer are
 * needed only by the packages {@code dev.freno.client.jdbc} and {@code dev.freno.client.micrometer}.
 */
@SuppressWarnings("requires-automatic")
module dev.freno.client {
    requires dev.freno.change;
    requires java.net.http;
    requires static transitive java.sql;
    requires static micrometer.core;
    requires static org.jspecify;

    exports dev.freno.client;
    exports dev.freno.client.jdbc;
    exports dev.freno.client.micrometer;
}
