package dev.freno.server.stores.schedule;

/** What clients need from a store at present. */
public enum DemandLevel {
    /** No client has checked the store for a while, so only reports read its values. */
    WATCHED,
    /** Clients check the store, and need to know whether its metrics are within their thresholds. */
    ASKED,
    /** Jobs adjust their speed to the store's lag, and need its trend. */
    PACED
}
